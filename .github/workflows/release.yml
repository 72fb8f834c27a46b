# A run that is started by hand is a dry run: it runs all tests and audits, and publishes nothing.
# A tag such as v1.2.3 publishes a commit whose dry run has passed. It builds and starts the artifacts again, but repeats no test or audit.
# A release needs only Linux on x64. It includes the executables and the images of other systems if they have passed.
# Only the last three jobs publish, and they install no npm package. After a failure, choose "Re-run failed jobs": they skip what is published.
# docs/internals/releasing.md lists the settings that this workflow needs. npm and PyPI trust it by the name of this file.
name: Release
on:
  push:
    tags: ['v*']
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      actions: read # the dry runs
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # The check compares with the last release tag.
          persist-credentials: false
      - name: Check that the dry run of this commit has passed
        if: github.event_name == 'push'
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          query="head_sha=$(git rev-parse HEAD)&event=workflow_dispatch&status=success"
          passed=$(gh api "repos/$GITHUB_REPOSITORY/actions/workflows/release.yml/runs?$query" --jq .total_count)
          if ((passed == 0)); then
            echo '::error::This commit has passed no dry run. Start the workflow Release by hand on this tag. Then re-run this job.'
            exit 1
          fi
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - uses: ./.github/actions/toolchains
        with: { names: python }
      - run: npm ci
      - run: mkdir artifacts && npm run release:check --silent -- "${TAG:-v$(jq -r .version package.json)}" > artifacts/notes.md
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}
      - run: npm pack --pack-destination artifacts
      - run: npm run wheel -- artifacts/wheel
      - run: helm package deploy/kubernetes && mv kafka-lite-cluster-*.tgz artifacts/kafka-lite-cluster-chart.tar.gz
      - name: Start the npm package, and render the chart
        working-directory: ${{ runner.temp }}
        run: |
          npm install --prefix . "$GITHUB_WORKSPACE"/artifacts/*.tgz
          node_modules/.bin/kafka-lite-cluster up -- node_modules/.bin/kafka-lite-cluster topic create test
          helm template kafka "$GITHUB_WORKSPACE"/artifacts/*-chart.tar.gz | grep ' image: '
      - run: pipx run twine check artifacts/wheel/*.whl
      - name: Start the wheel
        working-directory: ${{ runner.temp }}
        run: |
          python3 -m venv venv
          venv/bin/pip install "$GITHUB_WORKSPACE"/artifacts/wheel/*.whl
          venv/bin/kafka-lite-cluster up -- venv/bin/kafka-lite-cluster topic create test
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: packages, path: artifacts, if-no-files-found: error, overwrite: true }

  # No job waits for this one. If it fails, the dry run has not passed.
  tests:
    if: github.event_name != 'push'
    needs: packages
    uses: ./.github/workflows/ci.yml
    with:
      release: true

  executables:
    needs: packages
    continue-on-error: ${{ matrix.target != 'linux-x64' }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, target: linux-x64 }
          - { os: ubuntu-24.04-arm, target: linux-arm64 }
          - { os: macos-15, target: macos-arm64 }
          - { os: windows-2025, target: windows-x64, extension: .exe }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 50
    env:
      FILE: kafka-lite-cluster${{ matrix.extension }}
      ARCHIVE: kafka-lite-cluster-${{ matrix.target }}.tar.gz
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - run: npm ci
        timeout-minutes: 10
      - run: npm run executable
        timeout-minutes: 10
      # An archive keeps the permission to execute the file.
      - run: tar -czf "$ARCHIVE" LICENSE NOTICE -C dist-executable "$FILE" -C bundle THIRD-PARTY-LICENSES.md
        timeout-minutes: 10
      - name: Start the executable from its archive
        timeout-minutes: 10
        run: |
          mkdir unpacked && cd unpacked
          tar -xzf "../$ARCHIVE"
          "./$FILE" up -- "./$FILE" topic create test
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: 'executable-${{ matrix.target }}', path: '*.tar.gz', if-no-files-found: error, overwrite: true }

  images:
    needs: packages
    continue-on-error: ${{ matrix.architecture != 'amd64' }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: ubuntu-24.04, architecture: amd64 }
          - { os: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    env:
      ARCHIVE: image-${{ matrix.architecture }}.tar
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      # The first label links the image to this repository, which lets later runs publish it.
      - name: Build the image
        timeout-minutes: 10
        run: |
          docker build --pull --tag candidate --provenance=false \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=$(jq -r .version package.json)" .
          docker save --output "$ARCHIVE" candidate
      - name: Check that the image has the newest Node.js
        if: github.event_name != 'push'
        timeout-minutes: 10
        run: node packaging/audit-node.ts "$(docker run --rm --entrypoint node candidate --version)"
      - name: Start the image
        timeout-minutes: 10
        run: |
          docker run --detach --name broker --env KAFKA_LITE_INSECURE=true \
            --health-cmd /opt/kafka-lite-cluster/docker/healthcheck.sh --health-interval 5s --health-start-period 30s candidate
          trap 'docker logs broker' EXIT
          while [[ $(docker inspect --format '{{.State.Health.Status}}' broker) == starting ]]; do sleep 1; done
          [[ $(docker inspect --format '{{.State.Health.Status}}' broker) == healthy ]]
          docker exec broker kafka-lite-cluster topic create test
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: 'image-${{ matrix.architecture }}', path: 'image-*.tar', if-no-files-found: error, overwrite: true }

  # Only the job `maven-central` waits for these two.
  jars:
    if: vars.MAVEN_CENTRAL == 'true'
    needs: packages
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - uses: ./.github/actions/toolchains
        with: { names: java }
      - run: npm ci
      - run: mvn -B -ntp -f java/parent package -Dplatforms=all -Dmaven.test.skip "-Drepository.url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: maven, path: 'java/**/target/kafka-*.jar', if-no-files-found: error, overwrite: true, compression-level: 0 }
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with: { name: maven-resources, path: 'java/**/generated-resources', if-no-files-found: error, overwrite: true }

  start-jars:
    needs: jars
    continue-on-error: ${{ matrix.os != 'ubuntu-24.04' }}
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, windows-2025]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: maven, path: maven }
      - uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
        with: { distribution: temurin, java-version: 25 }
      # The class path has Node.js for all platforms, as in Gradle, so the module must choose.
      - name: Start a cluster from the jars
        timeout-minutes: 10
        env:
          CLASSPATH: jars/*
        run: |
          mkdir jars
          find maven -name '*.jar' ! -name '*-sources.jar' ! -name '*-javadoc.jar' -exec cp {} jars ';'
          cat > Start.java <<'END'
          void main() {
              try (var kafka = io.github.kafkalitecluster.TestCluster.builder().topic("test", 1).start()) {
                  kafka.produce("test", "started");
                  IO.println(kafka.records("test", 1));
              }
          }
          END
          java Start.java

  publish:
    needs: [executables, images]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: ${{ github.event_name == 'push' && 'release' || '' }}
    # Two releases at once could both take `latest`.
    concurrency: publish-${{ github.event_name }}
    permissions:
      contents: write # the GitHub release
      id-token: write # npm
      packages: write # the image
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      # Trusted publishing needs npm 11.5.1 or later, which comes with this Node.js. Set no registry-url: it configures a token.
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with: { node-version: 26, package-manager-cache: false }
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { pattern: '{packages,executable-*,image-*}', path: artifacts, merge-multiple: true }
      - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
        env:
          GH_TOKEN: ${{ github.token }}
      - run: node packaging/publish-release.ts artifacts ${DRY_RUN:+--dry-run}
        env:
          GH_TOKEN: ${{ github.token }}
          DRY_RUN: ${{ github.event_name != 'push' && 'yes' || '' }}

  # A job of its own, so that this action gets no other permission.
  pypi:
    if: github.event_name == 'push'
    needs: publish
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      id-token: write # PyPI
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: packages, path: artifacts }
      # Pin this action to the hash of its newest release: see "Before the first release" in docs/internals/releasing.md.
      - uses: pypa/gh-action-pypi-publish@release/v1
        with: { packages-dir: artifacts/wheel, skip-existing: true }

  # A job of its own, so that no other job gets these secrets. A dry run has no environment, and so no secrets.
  maven-central:
    needs: [publish, start-jars]
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    environment: ${{ github.event_name == 'push' && 'release' || '' }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with: { persist-credentials: false }
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with: { name: maven-resources, path: java }
      - uses: ./.github/actions/toolchains
        with: { names: java }
      # Maven packs the jars again, with the broker and Node.js from the job `jars`. So no npm package runs beside the secrets.
      - run: >-
          mvn -B -ntp -f java/parent -s java/parent/release-settings.xml -Prelease -Dexec.skip -Denforcer.skip -Dmaven.test.skip
          "-Drepository.url=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" ${{ github.event_name == 'push' && 'deploy' || 'verify -Dgpg.skip' }}
        env:
          MAVEN_GPG_KEY: ${{ secrets.MAVEN_SIGNING_KEY }}
          MAVEN_CENTRAL_USERNAME: ${{ secrets.MAVEN_CENTRAL_USERNAME }}
          MAVEN_CENTRAL_PASSWORD: ${{ secrets.MAVEN_CENTRAL_PASSWORD }}
