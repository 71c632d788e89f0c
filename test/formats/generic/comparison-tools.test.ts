/** Wrappers, browsers, a forge's releases, JSR and Bazel, straight at a stand-in of their site and through its mirror. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, newHome, program, succeeds } from '../../clients/client.js'
import { tgz } from '../../support/tar-writer.js'
import { zip } from '../../support/zip-writer.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'
import { script } from './sites/releases.js'
import { daysAgo, type SiteStandIn, sha256, siteStandIn } from './sites/stand-in.js'
import { BAZEL, DENO, fromNpm, MISE, setUp } from './sites/tools.js'

const [GRADLE, JAVAC, MVNW] = [program('gradle'), program('javac'), built('mvnw')]
const PLAYWRIGHT = fromNpm('playwright-core', 'cli.js')
const CYPRESS = fromNpm('cypress', 'bin/cypress')
const JSON_TYPE = { headers: { 'content-type': 'application/json' } }
const preset = (name: string) => () => ({ settings: { preset: name } })

compare({
  format: 'generic',
  title: 'Gradle’s wrapper fetches its distribution',
  clients: [GRADLE, JAVAC],
  upstream: async (folder) => {
    const options = { cwd: folder, home: await newHome(folder) }
    const main =
      'package org.gradle.launcher; public class GradleMain { public static void main(String[] a) { System.out.println("Gradle 9.0"); } }'
    await writeFile(join(folder, 'GradleMain.java'), main)
    await succeeds(JAVAC, ['GradleMain.java'], options)
    await succeeds(GRADLE, ['--offline', '--no-daemon', '-g', options.home, 'wrapper'], options)
    const launcher = zip([
      { name: 'org/gradle/launcher/GradleMain.class', content: await readFile(join(folder, 'GradleMain.class')) },
    ])
    const entries = ['gradle-9.0/', 'gradle-9.0/bin/', 'gradle-9.0/lib/', 'gradle-9.0/bin/gradle'].map((name) => ({
      name,
      content: '',
    }))
    const site = await siteStandIn()
    const path = 'distributions/gradle-9.0-bin.zip'
    const sum = site.put(
      `assets/${path}`,
      zip([...entries, { name: 'gradle-9.0/lib/gradle-launcher-9.0.jar', content: launcher }]),
    )
    site.put(path, '', { headers: { location: `/assets/${path}` } })
    site.put(`${path}.sha256`, sum)
    const [wrapper, jar] = await Promise.all(
      ['gradlew', 'gradle/wrapper/gradle-wrapper.jar'].map((file) => readFile(join(folder, file))),
    )
    return { ...site, project: { gradlew: wrapper ?? '', 'gradle/wrapper/gradle-wrapper.jar': jar ?? '' }, sum }
  },
  remote: preset('gradle'),
  steps: [
    {
      title: 'a distribution behind a redirect, with a pinned checksum',
      run: async (machine, { project, sum }) => {
        const properties = `distributionUrl=${machine.url}distributions/gradle-9.0-bin.zip\ndistributionSha256Sum=${sum}\n`
        await machine.write({ ...project, 'gradle/wrapper/gradle-wrapper.properties': properties })
        const { stdout } = await machine.run(program('sh'), [
          '-c',
          'sh gradlew -g ../home && mv ../home/wrapper/dists/*/*/gradle-9.0 .',
        ])
        assert.match(stdout, /Gradle 9\.0\n/)
      },
      files: ['gradle-9.0'],
    },
  ],
})

compare({
  format: 'generic',
  title: 'Maven’s wrapper fetches its distribution',
  clients: [MVNW],
  upstream: siteStandIn,
  remote: preset('maven'),
  steps: [
    {
      title: 'the project names another server',
      run: async (machine, site) => {
        const path = 'org/apache/maven/apache-maven/3.9.9/apache-maven-3.9.9-bin.zip'
        const archive = zip([
          { name: 'apache-maven-3.9.9/bin/mvn', content: '#!/bin/sh\necho Maven 3.9.9\n', mode: 0o100755 },
        ])
        site.put(path, archive)
        site.put(`${path}.sha512`, createHash('sha512').update(archive).digest('hex'))
        await machine.write({
          mvnw: await readFile(MVNW.command?.[0] ?? ''),
          '.mvn/wrapper/maven-wrapper.properties': `distributionUrl=https://central.invalid/maven2/${path}\n`,
        })
        const variables = await setUp(machine, 'maven', site)
        const lines = 'sh ./mvnw && mv ../home/.m2/wrapper/dists/*/* maven && rm maven/mvnw.url'
        assert.equal((await machine.run(program('sh'), ['-c', lines], { variables })).stdout, 'Maven 3.9.9\n')
      },
      files: ['maven'],
    },
  ],
})

compare({
  format: 'generic',
  title: 'Playwright installs a browser’s helper',
  clients: [PLAYWRIGHT],
  upstream: siteStandIn,
  remote: preset('playwright'),
  steps: [
    {
      title: 'the build that its own list names',
      run: async (machine, site) => {
        const variables = await setUp(machine, 'playwright', site)
        const { stdout } = await machine.run(PLAYWRIGHT, ['install', '--dry-run', 'ffmpeg'], { variables })
        site.put(/builds\/\S+\.zip/.exec(stdout)?.[0] ?? '', zip([{ name: 'ffmpeg-linux', content: 'a program' }]))
        await machine.run(PLAYWRIGHT, ['install', 'ffmpeg'], { variables })
      },
      files: ['../home/.cache/ms-playwright'],
    },
  ],
})

compare({
  format: 'generic',
  title: 'Cypress installs its program',
  clients: [CYPRESS],
  upstream: async () => {
    const site = await siteStandIn()
    for (const platform of ['darwin', 'linux']) {
      const archive = zip([
        { name: 'Cypress/resources/app/package.json', content: JSON.stringify({ version: '15.3.0', platform }) },
      ])
      const headers = { 'x-amz-meta-checksum': createHash('sha512').update(archive).digest('hex') }
      site.put(`cdn/${platform}.zip`, archive, { headers })
      const query = platform === 'linux' ? `?arch=${process.arch}&platform=linux` : ''
      site.put(`desktop/15.3.0${query}`, '', { headers: { location: `${site.url}cdn/${platform}.zip` } })
    }
    return site
  },
  remote: preset('cypress'),
  steps: [
    {
      title: 'the build for this platform, which only the query names',
      run: async (machine, site) => {
        await machine.run(CYPRESS, ['install'], { variables: await setUp(machine, 'cypress', site) })
        const installed = await readFile(
          join(machine.home, '.cache/Cypress/15.3.0/Cypress/resources/app/package.json'),
          'utf8',
        )
        assert.match(installed, /linux/)
      },
      files: ['../home/.cache/Cypress'],
    },
  ],
})

function releaseAtForge(site: SiteStandIn, version: string): void {
  const api = 'api/v3/repos/acme/tool/releases'
  const name = `tool-${version}-linux-${process.arch}.tar.gz`
  const path = `acme/tool/releases/download/v${version}/${name}`
  const sum = site.put(`objects/${version}`, tgz([script('tool', `tool ${version}`)]))
  const byId = `${api}/assets/${version.replaceAll('.', '')}`
  for (const from of [path, byId])
    site.put(from, '', { headers: { location: `/objects/${version}?signature=expires-soon` } })
  const asset = { name, browser_download_url: site.url + path, url: site.url + byId, digest: `sha256:${sum}` }
  const dates = { created_at: daysAgo(9), published_at: daysAgo(9) }
  const release = { tag_name: `v${version}`, draft: false, prerelease: false, ...dates, assets: [asset] }
  site.put(api, JSON.stringify([release, ...JSON.parse(site.text(api) ?? '[]')]), JSON_TYPE)
  for (const own of ['latest', `tags/v${version}`]) site.put(`${api}/${own}`, JSON.stringify(release), JSON_TYPE)
}

const fromForge = (version: string) => ({
  change: (site: SiteStandIn) => releaseAtForge(site, version),
  isOnNewMachine: true as const,
  files: ['mise.lock', `../home/.local/share/mise/installs/github-acme-tool/${version}`],
  run: async (machine: ComparedMachine, site: SiteStandIn) => {
    const tool = `[tools]\n"github:acme/tool" = { version = "latest", api_url = "${site.url}api/v3" }\n`
    await machine.write({
      'mise.toml': `${tool}[settings]\nlockfile = true\ngithub_attestations = false\nslsa = false\n`,
      'mise.lock': '',
    })
    const variables = { ...(await setUp(machine, 'forge', site)), MISE_TRUSTED_CONFIG_PATHS: machine.project }
    const before = site.asked.length
    await machine.run(MISE, ['install'], { variables })
    assert.equal((await machine.run(MISE, ['exec', '--', 'tool'], { variables })).stdout, `tool ${version}\n`)
    const askers = new Set(site.asked.slice(before).map(({ headers }) => headers['user-agent'] === 'cairn'))
    assert.deepEqual([...askers], [!machine.isDirect])
  },
})

compare({
  format: 'generic',
  title: 'mise installs the latest release from a forge',
  clients: [MISE],
  upstream: siteStandIn,
  remote: preset('forge'),
  steps: [
    { title: 'its lock file names the forge', ...fromForge('1.0.0') },
    { title: 'the next release', ...fromForge('1.1.0') },
  ],
})

function releaseAtJsr(site: SiteStandIn, version: string, yanked: string[] = []): void {
  const files = {
    '/mod.ts': "export { version } from './src/version.ts'\n",
    '/src/version.ts': `export const version: string = '${version}'\n`,
  }
  const manifest = Object.entries(files).map(([path, text]) => [
    path,
    {
      size: text.length,
      checksum: `sha256-${site.put(`@acme/moss/${version}${path}`, text, { headers: { 'content-type': 'text/typescript' } })}`,
    },
  ])
  site.put(
    `@acme/moss/${version}_meta.json`,
    JSON.stringify({ manifest: Object.fromEntries(manifest), exports: { '.': './mod.ts' } }),
  )
  const all = [...Object.keys(JSON.parse(site.text('@acme/moss/meta.json') ?? '{"versions":{}}').versions), version]
  const versions = Object.fromEntries(all.map((one) => [one, { createdAt: daysAgo(9), yanked: yanked.includes(one) }]))
  site.put('@acme/moss/meta.json', JSON.stringify({ scope: 'acme', name: 'moss', latest: version, versions }))
}

const fromJsr = (version: string) => ({
  isOnNewMachine: true as const,
  files: ['deno.lock'],
  run: async (machine: ComparedMachine, site: SiteStandIn) => {
    await machine.write({
      'deno.json': '{}',
      'main.ts': "import { version } from 'jsr:@acme/moss@1'\nconsole.log(version)\n",
    })
    const { stdout } = await machine.run(DENO, ['run', 'main.ts'], { variables: await setUp(machine, 'jsr', site) })
    assert.equal(stdout, `${version}\n`)
  },
})

compare({
  format: 'generic',
  title: 'Deno runs a module of JSR',
  clients: [DENO],
  upstream: siteStandIn,
  remote: preset('jsr'),
  steps: [
    { title: 'the first release', change: (site) => releaseAtJsr(site, '1.0.0'), ...fromJsr('1.0.0') },
    { title: 'the next one', change: (site) => releaseAtJsr(site, '1.1.0'), ...fromJsr('1.1.0') },
    { title: 'a yank', change: (site) => releaseAtJsr(site, '1.1.0', ['1.1.0']), ...fromJsr('1.0.0') },
  ],
})

compare({
  format: 'generic',
  title: 'Bazel fetches an archive',
  clients: [BAZEL],
  upstream: siteStandIn,
  remote: preset('bazel'),
  steps: [
    {
      title: 'its downloader is led to the mirror',
      run: async (machine, site) => {
        const path = 'acme/moss/archive/refs/tags/v1.0.tar.gz'
        const archive = tgz([
          { name: 'BUILD', content: 'exports_files(["moss.txt"])\n' },
          { name: 'moss.txt', content: 'moss' },
        ])
        site.put(path, archive)
        const rule = `http_archive(name = "moss", urls = ["${site.url}${path}"], sha256 = "${sha256(archive)}")`
        await machine.write({
          WORKSPACE: `load("@bazel_tools//tools/build_defs/repo:http.bzl", "http_archive")\n${rule}\n`,
        })
        const { BAZELRC: rc } = await setUp(machine, 'bazel', site)
        await machine.write({ '.bazelrc': rc === undefined ? '' : await readFile(rc) })
        const before = site.asked.length
        const start = ['--batch', `--output_base=${machine.home}/out`, `--output_user_root=${machine.home}/../../bazel`]
        await machine.run(BAZEL, [
          ...start,
          'query',
          '--noenable_bzlmod',
          '--enable_workspace',
          '--repository_cache=',
          '@moss//:moss.txt',
        ])
        assert.equal(site.asked[before]?.headers['user-agent'] === 'cairn', !machine.isDirect)
      },
      files: ['../home/out/external/moss/moss.txt'],
    },
  ],
})
