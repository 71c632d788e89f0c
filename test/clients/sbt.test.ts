/**
 * The real sbt publishes a plugin under both of its names, and snapshots in the layouts of Maven and Ivy. Another build resolves them, and
 * the newest revision of an Ivy upstream, through a virtual repository at a node. The projects have resources only, so nothing is compiled.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { packageRoot } from '../../deploy/root.js'
import { jar } from '../formats/maven/jar.js'
import { type TestFleet, testFleet } from '../support/fleet.js'
import { ivyDescriptor, type MavenSite, mavenSite } from '../support/maven-site.js'
import { type Client, JAVA_OPTIONS, missing, newHome, succeeds } from './client.js'

const INSTALLED = join(packageRoot(), '.build', 'clients', 'sbt')
const SBT: Client = { name: 'sbt', command: existsSync(INSTALLED) ? ['java', ...JAVA_OPTIONS] : undefined }
const IVY_PATTERN =
  '[organization]/[module]/(scala_[scalaVersion]/)(sbt_[sbtVersion]/)[revision]/[type]s/[artifact](-[classifier]).[ext]'

describe('sbt', missing(SBT), () => {
  let fleet: TestFleet
  let site: MavenSite
  const all = () => `${fleet.nodeUrls[0]}/repository/all`

  before(async () => {
    site = await mavenSite()
    fleet = await testFleet({ nodes: 1, primary: { upstreamAllow: ['127.0.0.1'] } })
    const create = (fields: object) =>
      fleet.api('POST', '/api/v1/repositories', { format: 'maven', is_public: true, ...fields })
    await create({ key: 'own', repo_type: 'local' })
    await create({ key: 'mirror', repo_type: 'remote', upstream_url: site.url })
    await create({ key: 'all', repo_type: 'virtual', members: ['own', 'mirror'] })
  })
  after(async () => {
    await fleet?.close()
    await site?.close()
  })

  it('publishes plugins and snapshots in the layouts of Maven and Ivy, and publishes the snapshots again', async () => {
    const own = `${fleet.primaryUrl}/repository/own`
    const build = `
ThisBuild / organization := "com.acme"
ThisBuild / version := "1.0-SNAPSHOT"
ThisBuild / credentials += Credentials("Cairn", "127.0.0.1", "admin", "${fleet.admin.replace('Bearer ', '')}")
val common = Seq(Compile / packageDoc / publishArtifact := false, Compile / resourceGenerators += Def.task {
  val note = (Compile / resourceManaged).value / "note.txt"
  IO.write(note, name.value + " " + sys.props("edition"))
  Seq(note)
})
val maven = common :+ (publishTo := Some(("own" at "${own}").withAllowInsecureProtocol(true)))
val ivy = common ++ Seq(publishMavenStyle := false,
  publishTo := Some(Resolver.url("own", url("${own}/"))(Resolver.ivyStylePatterns).withAllowInsecureProtocol(true)))
lazy val lib = project.settings(maven)
lazy val leaf = project.settings(ivy)
lazy val tide = project.settings(maven, sbtPlugin := true, version := "1.0.0")
lazy val wave = project.settings(maven, sbtPlugin := true)
lazy val surf = project.settings(ivy, sbtPlugin := true, version := "1.0.0")
`
    const edition = (name: string) => `eval sys.props("edition") = "${name}"`
    const snapshots = ['lib', 'leaf', 'wave'].map((name) => `${name}/publish`)
    await sbt({ 'build.sbt': build }, [
      edition('first'),
      ...snapshots,
      'tide/publish',
      'surf/publish',
      edition('second'),
      ...snapshots,
    ])
    await fleet.settled()
    assert.match(
      await (await fetch(`${all()}/com/acme/tide_2.12_1.0/1.0.0/tide-1.0.0.pom`)).text(),
      /<artifactId>tide</,
    )
  })

  it('loads the plugins, and resolves the last snapshots and the newest revision of an Ivy upstream', async () => {
    for (const revision of ['1.2', '1.10']) {
      site.put(`org.far/moss/${revision}/ivys/ivy.xml`, ivyDescriptor(`org.far:moss:${revision}`))
      site.put(`org.far/moss/${revision}/jars/moss.jar`, jar([{ name: 'note.txt', content: `moss ${revision}` }]))
    }
    const plugins = Object.entries({ tide: '1.0.0', wave: '1.0-SNAPSHOT', surf: '1.0.0' })
    const output = await sbt(
      {
        'project/plugins.sbt': plugins
          .map(([name, version]) => `addSbtPlugin("com.acme" % "${name}" % "${version}")\n`)
          .join(''),
        'build.sbt': `
libraryDependencies ++= Seq("com.acme" %% "lib" % "1.0-SNAPSHOT", "com.acme" %% "leaf" % "1.0-SNAPSHOT", "org.far" % "moss" % "1.+")
TaskKey[Unit]("notes") := {
  val plugins = loadedBuild.value.units.values.flatMap(_.unit.plugins.classpath)
  for (file <- plugins ++ (Compile / externalDependencyClasspath).value.files if file.isFile) {
    val archive = new java.util.zip.ZipFile(file)
    Option(archive.getEntry("note.txt")).foreach(entry => println("NOTE " + IO.readStream(archive.getInputStream(entry))))
  }
}`,
      },
      ['notes'],
    )
    assert.deepEqual([...output.matchAll(/^NOTE (.*)/gm)].map(([, note]) => note).sort(), [
      'leaf second',
      'lib second',
      'moss 1.10',
      'surf first',
      'tide first',
      'wave second',
    ])
  })

  /** The file `repositories` replaces all repositories that sbt would ask by itself. */
  async function sbt(files: Record<string, string>, commands: string[]): Promise<string> {
    const home = await newHome(fleet.dir)
    const cwd = await mkdtemp(join(home, 'project-'))
    const repositories = `[repositories]
libraries: file://${INSTALLED}/libraries/
cairn: ${all()}, allowInsecureProtocol
cairn-ivy: ${all()}, ${IVY_PATTERN}, allowInsecureProtocol
`
    for (const [path, content] of Object.entries({
      ...files,
      repositories,
      'project/build.properties': 'sbt.version=1.10.11',
    })) {
      await mkdir(dirname(join(cwd, path)), { recursive: true })
      await writeFile(join(cwd, path), content)
    }
    const properties = {
      'user.home': home,
      'java.io.tmpdir': join(home, 'tmp'),
      'sbt.boot.directory': join(INSTALLED, 'boot'),
      'sbt.override.build.repos': true,
      'sbt.repository.config': 'repositories',
      'sbt.server.autostart': false,
      'sbt.log.noformat': true,
    }
    const options = Object.entries(properties).map(([name, value]) => `-D${name}=${value}`)
    return succeeds(SBT, [...options, '-jar', join(INSTALLED, 'share/sbt/bin/sbt-launch.jar'), ...commands], {
      cwd,
      home,
    })
  }
})
