name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        # Tags, weekly runs and manual runs get all stages of scripts/release-check.sh; one is the job below.
        stage: >-
          ${{ fromJSON((github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch')
          && '["ci", "faults", "test-servers", "soak", "attack", "demo", "fuzz", "dist"]' || '["ci"]') }}
    # As root on Debian, the tests install the servers and the browser that they need.
    # Debian 12's Node.js is too old, so they take Node.js 26 from conda-forge.
    container:
      image: buildpack-deps:bookworm
      # The fault tests create network and mount namespaces.
      options: --init --shm-size 1g ${{ matrix.stage == 'faults' && '--privileged' || '' }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # the tests build past releases
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that every linked module has a licence file
        if: matrix.stage == 'ci'
        run: sh scripts/notices.sh >/dev/null
      - run: make release-check STAGE=${{ matrix.stage }}
      - name: Keep the inputs that failed a fuzz target
        if: failure() && matrix.stage == 'fuzz'
        uses: actions/upload-artifact@v7
        with:
          name: fuzz-inputs
          path: "**/testdata/fuzz"

  # This stage uses the runner's Docker and the official images, so it does not run in a container.
  containers:
    if: github.ref_type == 'tag' || github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          check-latest: true
      - run: sudo env "PATH=$PATH" ENGINE=docker make release-check STAGE=test-containers
