name: config
on:
  pull_request:
  push: { branches: [main] }
permissions: { contents: read }
env:
  KONOR_URL: ${{ vars.KONOR_URL }}
# Give each runner only one of the three labels, so that a revert never queues behind a waiting merge.
jobs:
  diff:
    if: github.event_name == 'pull_request'
    runs-on: [self-hosted, konor-diff]
    env:
      KONOR_API_KEY: ${{ secrets.KONOR_DIFF_KEY }}
    steps:
      - uses: actions/checkout@v4
      - run: konor validate -f config/
      - run: konor diff -f config/ --prune /shop || test $? -eq 1
  apply:
    if: github.event_name == 'push'
    runs-on: [self-hosted, konor-apply]
    environment: production
    concurrency: production
    outputs:
      job: ${{ steps.apply.outputs.job }} # job/ID, or request/ID if the merge needs an approval
    env:
      KONOR_API_KEY: ${{ secrets.KONOR_APPLY_KEY }}
    steps:
      - uses: actions/checkout@v4
      - id: apply
        run: |
          git fetch -q origin main
          git reset -q --hard FETCH_HEAD
          message=$(git log -1 --format='%h %an: %B' | LC_ALL=C sed -E '1s/^(.{200}).*/\1/' | head -c 1900)
          job=$(konor apply -f config/ --request --prune /shop --message "$message" -o name)
          echo "job=$job" >> "$GITHUB_OUTPUT"
  wait:
    needs: apply
    runs-on: [self-hosted, konor-wait]
    timeout-minutes: 1440 # includes the review of a change request
    env:
      KONOR_API_KEY: ${{ secrets.KONOR_DIFF_KEY }}
      job: ${{ needs.apply.outputs.job }}
    steps:
      - run: konor wait "$job" --for=committed
