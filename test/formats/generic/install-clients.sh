# Installs the tools that download toolchains, browsers and release files. .ci/format-clients runs this file.
once .build/clients/site-tools from_conda mise=2026.4 deno=2.8
programs site-tools mise deno
once .build/clients/site-scripts from_npm '{"dependencies":{"playwright-core":"1.64.1","cypress":"15.3.0"}}'
# The script of Maven's wrapper, from its makers.
from_maven_wrapper() {
  # Maven leaves its markers in the current folder.
  mkdir -p "$1"
  (cd "$1" && mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.8.1:unpack -DoutputDirectory="$PWD/bin" \
    -Dartifact=org.apache.maven.wrapper:maven-wrapper-distribution:3.3.4:zip:only-script)
  chmod +x "$1/bin/mvnw"
}
once .build/clients/maven-wrapper from_maven_wrapper
programs maven-wrapper mvnw
# A Python that runs in any folder, which a stand-in offers to uv.
once .build/clients/site-python from_conda python=3.13
