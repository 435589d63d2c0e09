name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ci-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # A push, a release or a pull request runs all of .ci/run. The nightly and the manual run use the full suite, which has those tests too.
  test:
    strategy:
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ (github.event_name == 'push' || github.event_name == 'pull_request') && 90 || 240 }}
    # The tests install Debian's packages, and create namespaces and mounts.
    container:
      image: node:26-bookworm
      options: --privileged --init --volume /tmp
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: |
          chown -R root: .
          apt-get -qq update
      # The test of trusted publishing needs it.
      - run: npm install --global npm@11
      - uses: actions/setup-go@v5
        with:
          go-version-file: runtime/go/terraform-provider/go.mod
          cache-dependency-path: '**/go.sum'
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: ./.github/actions/setup-maven
      # The builds of actions/setup-python need Ubuntu's C library.
      - uses: mamba-org/setup-micromamba@v2
        id: python
        with:
          init-shell: none
          environment-name: python
          create-args: python=3.15 pip
      - run: ln -s "${{ steps.python.outputs.environment-path }}/bin/python3" /usr/local/bin/python3
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: bash .ci/run --all --shard ${{ matrix.shard }}
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        # A hosted runner has no cgroup v1, Pulumi or Crossplane. Without CI, those tests are skipped by name.
        run: |
          bash .ci/run --all --shard ${{ matrix.shard }} installed java lint site || status=1
          env -u CI npm run test:full -- --shard ${{ matrix.shard }}
          exit "${status:-0}"

  quick-on-macos:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm install --no-audit --no-fund
      - run: npm test

  # JavaScript actions run in an Alpine container only on x64.
  quick-on-alpine:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    container:
      image: node:26-alpine
      options: --init
    steps:
      # Without Git, the checkout is an archive and not a clone.
      - run: apk add --no-cache bash git tar
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Some tests need a user whom file modes restrict.
      - run: |
          chown -R node: .
          su node -c 'npm install --no-audit --no-fund && npm test'

  # Also builds the artifacts for arm64 as a release does, and runs the single executable.
  quick-on-arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 30
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: |
          chown -R root: .
          apt-get -qq update
          apt-get -qq install --yes --no-install-recommends rpm
          npm ci --no-audit --no-fund
      - run: .ci/as-ordinary-user npm test
      - run: npm run package -- file deb rpm image
      - run: KONOR_TEST_PACKAGES=$PWD/dist npx ava --timeout=10m build/runtime/cli/install/single-file.long.test.js

  # Measures the simulator, and takes too long to share the time limit of the tests.
  mutate:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    container:
      image: node:26-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: npm install --no-audit --no-fund
      - run: npm run mutate -- --jobs "$(nproc)"
