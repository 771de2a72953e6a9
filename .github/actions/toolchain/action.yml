name: Toolchain
description: Puts JDK 25, Maven 3.10 and Node.js 26 on the PATH.

runs:
  using: composite
  steps:
    - uses: actions/setup-java@v5
      with: {distribution: temurin, java-version: "25", cache: maven}
    - uses: actions/setup-node@v5
      with: {node-version: "26"}
    # The wrapper downloads Maven and verifies its checksum.
    - run: ./mvnw -B --version | sed -n 's|^Maven home: \(.*\)|\1/bin|p' >>"$GITHUB_PATH"
      shell: bash
