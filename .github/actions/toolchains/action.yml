name: Toolchains
description: Puts the toolchains that `npm run test:install` asks for on PATH. Those of GitHub's Ubuntu are too old.
inputs:
  names:
    description: Some of java (with Maven), python, go, rust and gcc (with micromamba), separated by spaces.
    required: true
runs:
  using: composite
  steps:
    - if: contains(inputs.names, 'java')
      uses: actions/setup-java@d1374f8ac74474200d16ef8ecee22c7ae7a51880 # v6.3.0
      with: { distribution: temurin, java-version: 25 }
    # The runner's Maven downloads the newer one.
    - if: contains(inputs.names, 'java')
      shell: bash
      working-directory: ${{ runner.temp }}
      env: { VERSION: 3.10.3 }
      run: |
        mvn -B -q dependency:copy "-Dartifact=org.apache.maven:apache-maven:$VERSION:tar.gz:bin" -DoutputDirectory=.
        tar -xzf "apache-maven-$VERSION-bin.tar.gz"
        echo "$PWD/apache-maven-$VERSION/bin" >> "$GITHUB_PATH"
    - if: contains(inputs.names, 'python')
      uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
      with: { python-version-file: .python-version }
    - if: contains(inputs.names, 'go')
      uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: { go-version-file: test/compatibility/clients/go/go.mod, cache: false }
    - if: contains(inputs.names, 'rust')
      shell: bash
      run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
    - if: contains(inputs.names, 'gcc')
      uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
    - if: contains(inputs.names, 'gcc')
      shell: bash
      run: |
        micromamba create -y -q -p "$RUNNER_TEMP/gcc" -c conda-forge gcc=16 gxx=16
        echo "$RUNNER_TEMP/gcc/bin" >> "$GITHUB_PATH"
