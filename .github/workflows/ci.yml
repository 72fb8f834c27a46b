name: CI
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: '17 3 * * *'
  workflow_call:
    inputs:
      release:
        description: Run the full mode with fixed seeds, and the audit.
        type: boolean
        required: true
permissions:
  contents: read
jobs:
  linux:
    name: ${{ matrix.group }}
    strategy:
      fail-fast: false
      matrix:
        group: [fast, simulator, products, brokers, security, clients]
    runs-on: ubuntu-24.04
    # Each step of .ci/run has its own limit.
    timeout-minutes: 180
    env:
      MODE: ${{ (github.event_name == 'schedule' || inputs.release) && '--full' || '' }}
      # A release must not depend on the day. The scheduled run tries new seeds.
      SEED: ${{ inputs.release && '1' || '' }}
      INSTALLS: ${{ matrix.group != 'fast' && matrix.group != 'simulator' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The upgrade campaign starts from the last release tag.
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - if: env.INSTALLS == 'true'
        uses: ./.github/actions/toolchains
        with: { names: java python go rust gcc }
      # The cache has downloads and builds, and no results of tests. A release uses no cache, so that no other run can influence it.
      - if: ${{ !inputs.release }}
        uses: actions/cache@668228422ae6a00e4ad889ee87cd7109ec5666a7 # v5.0.4
        with:
          path: |
            ~/.npm
            ~/go/pkg/mod
            ~/.cache/go-build
            test/compatibility/clients/.cache
          key: >-
            ${{ matrix.group }}${{ env.MODE }}-${{ hashFiles('package-lock.json', 'test/compatibility/clients/install.sh',
            'test/compatibility/clients/*/pom.xml', 'test/compatibility/clients/*/requirements.txt', 'test/compatibility/clients/go/go.sum', '.python-version',
            'test/compatibility/clients/*/package.json', 'test/compatibility/clients/linters/*/*', 'java/**/pom.xml', 'test/packaging/java/*/pom.xml') }}
      - if: env.INSTALLS != 'true'
        run: bash .ci/run ${MODE:+"$MODE"} ${{ matrix.group }}
      # Ubuntu has Chromium only as a snap, so the tests use the runner's Chrome.
      - if: env.INSTALLS == 'true'
        run: |
          mkdir -p ~/.npm ~/.cache
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" CHROMIUM=/usr/bin/google-chrome bash .ci/run ${MODE:+"$MODE"} ${{ matrix.group }}
          sudo chown -R "$USER" ~/.npm ~/.cache test/compatibility/clients/.cache

  # The step `docker` of .ci/run uses stand-ins for the base images. This job pulls the real ones, with the runner's engine.
  docker:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - uses: ./.github/actions/toolchains
        with: { names: java python go }
      - run: sudo apt-get update && sudo apt-get install -y kcat
      - run: npm ci
      - run: npm run test:install -- java kcat testcontainers
      - run: npm run campaign docker
        env: { SEED: '1' }

  # These systems report their results, and block neither a commit nor a release.
  # A job that exceeds its time counts as cancelled, which continue-on-error does not excuse. So each command has its own limit.
  portable:
    continue-on-error: true
    strategy:
      fail-fast: false
      matrix:
        os: [macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - run: npm ci
        timeout-minutes: 10
      - run: npm test
        timeout-minutes: 20
      - run: npm run campaign windows -- --native
        timeout-minutes: 20
        if: ${{ !cancelled() }}

  # The results of these two jobs change without a commit, so they do not run for each push.
  audit:
    if: github.event_name == 'schedule' || inputs.release
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - run: npm ci
      - run: npm run prepack
      - run: node packaging/audit-bundle.ts
      - run: node packaging/audit-node.ts
        if: ${{ !cancelled() }}

  newest-node:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: latest, package-manager-cache: false }
      - run: npm ci
      # Vitest itself runs on the project's Node.js, which npx puts first on PATH.
      - run: NEWEST_NODE="$(command -v node)" npx vitest run test/packaging/package/active-optimizations.test.ts
