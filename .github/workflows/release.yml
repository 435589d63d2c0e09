# "Releases" in docs/CONTRIBUTING.md describes the jobs and the secrets.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

defaults:
  run:
    shell: bash

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  build:
    strategy:
      matrix:
        include:
          # Without kinds, it builds all of them, including the portable ones.
          - { arch: amd64, runner: ubuntu-24.04, kinds: '' }
          - { arch: arm64, runner: ubuntu-24.04-arm, kinds: file deb rpm image sbom }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    # The executables ship this system's libraries, so it must be Debian 12.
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
          apt-get -qq install --yes --no-install-recommends libc6 libgcc-s1 libstdc++6 rpm
      - uses: actions/setup-go@v5
        with:
          # go.mod would select the oldest patch release.
          go-version: '1.27'
          check-latest: true
          cache: false
      - if: matrix.kinds == ''
        uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - if: matrix.kinds == ''
        uses: ./.github/actions/setup-maven
      # The builds of actions/setup-python need Ubuntu's C library.
      - if: matrix.kinds == ''
        uses: mamba-org/setup-micromamba@v2
        id: python
        with:
          init-shell: none
          environment-name: python
          create-args: python=3.15 pip
      - if: matrix.kinds == ''
        run: ln -s "${{ steps.python.outputs.environment-path }}/bin/python3" /usr/local/bin/python3
      - if: matrix.kinds == ''
        run: |
          apt-get -qq install --yes --no-install-recommends zip
          source .ci/tools.sh
          install_release_tools
      - run: npm ci --no-audit --no-fund
      - run: |
          source .ci/tools.sh
          npm run package -- --tag "$GITHUB_REF_NAME" --repository "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" ${{ matrix.kinds }}
      - run: npx ava --timeout=10m build/runtime/cli/install/single-file.long.test.js
      - uses: actions/upload-artifact@v4
        with:
          name: build-${{ matrix.arch }}
          path: dist
          compression-level: 0
          retention-days: 7

  # This job can write, so it installs no dependency.
  release:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      attestations: write
      contents: write
      id-token: write
    env:
      # A private repository can store attestations only on GitHub Enterprise Cloud.
      CAN_ATTEST: ${{ !github.event.repository.private || vars.ATTESTATIONS == 'true' }}
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          pattern: build-*
      - run: node .ci/package/join-builds.mjs dist build-amd64 build-arm64
      - if: env.CAN_ATTEST == 'true'
        uses: actions/attest-build-provenance@v3
        with:
          subject-path: dist/*
      - if: env.CAN_ATTEST == 'true'
        uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: dist/IMAGE-DIGESTS
      - run: |
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --title "$GITHUB_REF_NAME" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}

  # This job's identity can publish to npm, so it installs no dependency.
  publish-npm:
    needs: release
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      # Trusted publishing needs npm 11.5.1 or later.
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: gh release download "$GITHUB_REF_NAME" --dir dist
        env:
          GH_TOKEN: ${{ github.token }}
      - run: .ci/publish npm dist
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
          NPM_TRUSTED_PUBLISHING: ${{ vars.NPM_TRUSTED_PUBLISHING }}

  # One job for each registry, so that each sees only its own secret and can be repeated alone.
  publish:
    needs: release
    strategy:
      fail-fast: false
      matrix:
        registry: [pypi, oci]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: |
          source .ci/tools.sh
          install_release_tools
      - run: gh release download "$GITHUB_REF_NAME" --dir dist
        env:
          GH_TOKEN: ${{ github.token }}
      - run: |
          source .ci/tools.sh
          .ci/publish ${{ matrix.registry }} dist
        env:
          PYPI_TOKEN: ${{ matrix.registry == 'pypi' && secrets.PYPI_TOKEN || '' }}
          OCI_PASSWORD: ${{ matrix.registry == 'oci' && secrets.OCI_PASSWORD || '' }}
          OCI_USERNAME: ${{ vars.OCI_USERNAME }}
          OCI_REPOSITORY: ${{ vars.OCI_REPOSITORY }}

  build-site:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm ci --no-audit --no-fund && npm run build
        working-directory: .ci/site
      - uses: actions/upload-pages-artifact@v3
        with:
          path: .ci/site/dist
          retention-days: 7

  # This job can write, so it installs no dependency.
  publish-site:
    needs: [release, build-site]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      id-token: write
      pages: write
    environment:
      name: github-pages
      url: ${{ steps.deploy.outputs.page_url }}
    steps:
      - id: deploy
        uses: actions/deploy-pages@v4
