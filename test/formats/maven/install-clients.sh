# Installs sbt. .ci/clients installs the versions of Maven, and Debian's Gradle brings Ivy. .ci/format-clients runs this file.

# The package has only a launcher. A first build fetches sbt itself, and its libraries become a repository for the builds of the tests.
sbt_with_libraries() {
  from_conda "$1" --no-deps sbt=1.12.6
  mkdir -p "$1/first/project"
  (
    cd "$1/first"
    printf '[repositories]\nmaven-central\n' >repositories
    echo 'sbt.version=1.10.11' >project/build.properties
    echo 'sbtPlugin := true' >build.sbt
    COURSIER_CACHE="$PWD/cache" java -XX:TieredStopAtLevel=1 -Duser.home="$PWD" -Dsbt.boot.directory="$1/boot" -Dsbt.server.autostart=false \
      -Dsbt.override.build.repos=true -Dsbt.repository.config=repositories -jar "$1/share/sbt/bin/sbt-launch.jar" --error package </dev/null
    mv cache/https/*/maven2 "$1/libraries"
  )
  rm -rf "$1/first"
}
once .build/clients/sbt sbt_with_libraries
