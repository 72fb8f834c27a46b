# Publishes a release from a tag such as v1.2.3. "Release a version" in CONTRIBUTING.md lists the settings that it needs.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  packages:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
      - run: npm run release:check --silent -- "$GITHUB_REF_NAME" > notes.md
      # npm accepts a provenance statement only if the package names the repository that built it.
      - run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm pack
      - run: npm run wheel
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: |
            notes.md
            *.tgz
            python/dist/*.whl
          if-no-files-found: error

  tests:
    needs: packages
    uses: ./.github/workflows/ci.yml

  executables:
    needs: packages
    strategy:
      matrix:
        include:
          - { os: ubuntu-24.04, target: linux-x64 }
          - { os: ubuntu-24.04-arm, target: linux-arm64 }
          - { os: macos-15, target: macos-arm64 }
          - { os: windows-2025, target: windows-x64, extension: .exe }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    defaults:
      run:
        shell: bash
    env:
      FILE: kafka-lite-cluster${{ matrix.extension }}
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
      - run: npm run executable
      - run: '"./$FILE" up -- "./$FILE" topic create test'
        working-directory: dist-executable
      # An archive keeps the permission to execute the file.
      - run: tar -czf "kafka-lite-cluster-$TARGET.tar.gz" -C dist-executable "$FILE"
      - uses: actions/upload-artifact@v4
        with:
          name: executable-${{ matrix.target }}
          path: '*.tar.gz'
          if-no-files-found: error

  # The image comes first, because its build can still fail, and only an image can be replaced after it was published.
  image:
    needs: [tests, executables]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: docker/setup-qemu-action@v3
      - uses: docker/setup-buildx-action@v3
      - uses: docker/login-action@v3
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - uses: docker/metadata-action@v5
        id: metadata
        with:
          images: ghcr.io/${{ github.repository }}
          tags: |
            type=semver,pattern={{version}}
            type=semver,pattern={{major}}.{{minor}}
      - uses: docker/build-push-action@v6
        with:
          context: .
          platforms: linux/amd64,linux/arm64
          push: true
          tags: ${{ steps.metadata.outputs.tags }}
          labels: ${{ steps.metadata.outputs.labels }}

  npm:
    needs: image
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: actions/download-artifact@v4
        with:
          name: packages
      # npm uses trusted publishing if the package allows it. That needs an existing package, so the first release needs the token.
      - run: |
          npm config set "$(npm config get registry | sed 's/^https://'):_authToken=\${NPM_TOKEN}"
          npm publish ./*.tgz --provenance --access public
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}

  pypi:
    needs: image
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: packages
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          packages-dir: python/dist

  github:
    needs: [npm, pypi]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: '{packages,executable-*}'
          merge-multiple: true
      - run: sha256sum -- *.tar.gz > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --notes-file notes.md ./*.tar.gz SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
