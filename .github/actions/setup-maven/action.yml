name: Set up Maven
description: Downloads the required Maven with Debian's older one.
runs:
  using: composite
  steps:
    - shell: bash
      env:
        VERSION: 3.10.3
        SHA512: 7d3df2acfb4fd2a6e0e2bd19509e336484cc7c205e6c26bdba4cf5656a6513ee64d97e8de0350eb484b8e905c9b4b0058b9a14086293fed788599b593a3c16ff
      run: |
        cd "$RUNNER_TEMP"
        apt-get -qq install --yes --no-install-recommends maven
        mvn --batch-mode --quiet dependency:copy -DoutputDirectory=. \
          "-Dartifact=org.apache.maven:apache-maven:$VERSION:tar.gz:bin"
        sha512sum --check <<<"$SHA512  apache-maven-$VERSION-bin.tar.gz"
        tar --extract --file "apache-maven-$VERSION-bin.tar.gz"
        echo "$PWD/apache-maven-$VERSION/bin" >>"$GITHUB_PATH"
