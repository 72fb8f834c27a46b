name: CI
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * *'
  workflow_call:
permissions:
  contents: read
jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade campaign starts from the last release tag.
      # The oldest Node.js that the README's commands must work with. `npm ci` installs the version that the project uses.
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/compatibility/clients/go/go.mod
      - uses: mamba-org/setup-micromamba@v2
      # Ubuntu has Chromium only as a snap, so the tests use the runner's Chrome.
      - run: sudo --preserve-env env "PATH=$PATH" CHROMIUM=/usr/bin/google-chrome bash .ci/run ${MODE:+"$MODE"}
        env:
          MODE: ${{ (github.event_name == 'schedule' || github.ref_type == 'tag') && '--full' || '' }}

  # .ci/run has no such step, so that it works without a Docker engine.
  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: actions/setup-go@v5
        with:
          go-version-file: test/compatibility/clients/go/go.mod
      - run: sudo apt-get update && sudo apt-get install -y kcat
      - run: npm ci
      - run: npm run test:install -- --docker
      - run: npm run campaign docker

  portable:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
      - run: npm run test:portable
