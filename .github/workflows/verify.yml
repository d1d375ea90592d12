# Runs the stalest of the long suites every night, and commits their results to main.
name: Verify
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
concurrency: verify

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo env "PATH=$PATH" .ci/run --install-only
      - run: sudo apt-get install -y --no-install-recommends locales mariadb-backup mariadb-test mariadb-test-data patroni
      # The searches have their own turn, so that they draw new seeds every night.
      - run: sudo env "PATH=$PATH" npm run verify -- --minutes 90 search
      # The other suites need cgroup v1, nested virtual machines or files that the repository does not have.
      - if: ${{ !cancelled() }}
        run: sudo env "PATH=$PATH" npm run verify -- --minutes 200 databases backups sequences outages troubles gitops store-crashes job-faults model mutations
      - if: ${{ !cancelled() }}
        run: git add tests && git diff --cached >"$RUNNER_TEMP/results.patch"
      - if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v4
        with: { name: results, path: "${{ runner.temp }}/results.patch" }

  # The suites download programs, so only this job may write.
  record:
    needs: run
    if: ${{ !cancelled() && github.ref == 'refs/heads/main' }}
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with: { ref: main, fetch-depth: 0 }
      - uses: actions/setup-node@v4
        with: { node-version: 20 }
      - uses: actions/download-artifact@v4
        with: { name: results, path: "${{ runner.temp }}" }
      - run: |
          git apply --3way --allow-empty --include=tests/verified.json --include=tests/backups/upgrades.json \
            --include='tests/databases/results/*.json' "$RUNNER_TEMP/results.patch"
          npm ci --ignore-scripts
          npm run docs
          git diff --quiet HEAD && exit
          git -c user.name=Perdure -c user.email=perdure@users.noreply.github.com commit --all --message "Record the long suites"
          git push
