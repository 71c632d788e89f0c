/** Helm reads from a web server with an index that `helm repo index` wrote, to which other tools have added entries. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { built, type Client, newHome, succeeds } from '../../clients/client.js'
import { type ChartDraft, chart, provenance } from '../../support/chart.js'
import { bytes, scriptedUpstream, status, tagged } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'

const CHARTS: ChartDraft[] = [
  { name: 'moss', version: '1.9.0' },
  { name: 'moss', version: '1.10.0', more: 'appVersion: "1.10"\ndescription: "Moos: <grün> & weich"\n' },
  { name: 'moss', version: '2.0.0-rc.1' },
  { name: 'fern', version: '1.0.0+a' },
  { name: 'fern', version: '1.0.0+b' },
  { name: 'lichen', version: 'v0.3', more: 'deprecated: true\nkubeVersion: ">=1.20-0"\n' },
  { name: 'Mesh_Agent', version: '25.08.0', more: 'type: library\n' },
  { name: 'mesh-1.5.0', version: '0.1.0' },
  { name: 'c++', version: '1.0.0' },
  { name: 'charts', version: '1.0.0' },
]

/** Each has the files that its `urls` name. `HOST` is another host, and `name` need not be the key. */
const ADDED = `  elsewhere:
  - {apiVersion: v2, name: elsewhere, version: 1.0.0, urls: ["HOSTreleases/v1%2Bx/elsewhere-1.0.0.tgz?raw=true"]}
  nested:
  -
    name: nested
    version: 1.0.0
    removed: true
    urls: [../up/nested-1.0.0.tgz]
  alias:
  - {apiVersion: v2, name: moss, version: 1.9.0, urls: [moss-1.9.0.tgz]}
  short:
  - {apiVersion: v2, name: short, version: 1.0.0, urls: [download.tgz]}
  empty: []
`

/** PyYAML writes a value that two entries share only once. */
const SHARED = `  shared:
  - {name: shared, version: 1.0.0, urls: [shared-1.0.0.tgz], keywords: &id001 [green]}
  - name: shared
    version: 1.1.0
    urls: [shared-1.1.0.tgz]
    keywords: *id001
  flow: [{name: flow, version: 1.0.0, urls: [flow-1.0.0.tgz]}]
`
const BROKEN = '  broken:\n  - {name: broken, version: not one, urls: [broken.tgz]}\n'

async function chartSite(helm: Client, folder: string) {
  const [site, forge] = [await scriptedUpstream(), await scriptedUpstream(status(404), '127.0.0.3')]
  const [home, root] = [await newHome(folder), join(folder, 'site')]
  await mkdir(root)
  const serve = (path: string, name: string, version: string) => site.answer(path, bytes(chart({ name, version })))
  forge.answer('/releases/v1%2Bx/elsewhere-1.0.0.tgz?raw=true', status(302, { location: '/objects/7' }))
  forge.answer('/objects/7', bytes(chart({ name: 'elsewhere', version: '1.0.0' })))
  serve('/up/nested-1.0.0.tgz', 'nested', '1.0.0')
  serve('/repo/download.tgz', 'short', '1.0.0')
  serve('/repo/shared-1.1.0.tgz', 'shared', '1.1.0')
  const add = async (draft: ChartDraft) => {
    const [file, archive] = [`${draft.name}-${draft.version}.tgz`, chart(draft)]
    await writeFile(join(root, file), archive)
    for (const spelling of [file, file.replaceAll('+', '%2B')]) site.answer(`/repo/${spelling}`, tagged(archive))
    if (draft.name === 'moss') site.answer(`/repo/${file}.prov`, tagged(Buffer.from(provenance(draft, archive))))
  }
  const remove = async (file: string) => {
    await rm(join(root, file))
    site.answer(`/repo/${file}`, status(404))
  }
  const index = async (more = '') => {
    await succeeds(helm, ['repo', 'index', root], { cwd: root, home })
    const written = await readFile(join(root, 'index.yaml'), 'utf8')
    const added = (ADDED + more).replace('HOST', forge.url)
    site.answer('/repo/index.yaml', tagged(Buffer.from(written.replace('entries:\n', `entries:\n${added}`))))
  }
  for (const draft of CHARTS) await add(draft)
  await index()
  const close = async () => void (await Promise.all([site.close(), forge.close()]))
  return { url: `${site.url}repo/`, hosts: ['127.0.0.3'], add, remove, index, close }
}

/** The harness does not recognise the warning of Helm 3 as one. */
const SKIPPED_ENTRY = {
  matches: /^output of .*: - .*skipping loading invalid entry for chart.* name=broken /,
  page: 'helm.md',
  says: 'Entries that Helm skips with a warning',
}

for (const client of [built('helm'), built('helm-4')]) {
  const helm = (machine: ComparedMachine, line: string) => machine.run(client, line.split(' '))
  const pull = async (machine: ComparedMachine, folder: string, ...charts: string[]) => {
    await mkdir(join(machine.project, folder))
    for (const one of charts) await helm(machine, `pull -d ${folder} up/${one}`)
  }
  const search = async (machine: ComparedMachine) => {
    await helm(machine, 'repo update')
    // Helm prints equal versions in any order.
    const found: object[] = JSON.parse((await helm(machine, 'search repo --versions --devel --output json')).stdout)
    await machine.write({
      found: found
        .map((one) => JSON.stringify(one))
        .sort()
        .join('\n'),
    })
  }

  compare<Awaited<ReturnType<typeof chartSite>>>({
    format: 'helm',
    title: `${client.name} pulls odd charts`,
    clients: [client],
    upstream: (folder) => chartSite(client, folder),
    steps: [
      {
        title: 'a search lists the same charts',
        run: async (machine) => {
          await helm(machine, `repo add up ${machine.url}`)
          await search(machine)
        },
        files: ['found'],
      },
      {
        title: 'odd names, versions and addresses',
        run: async (machine) => {
          await pull(
            machine,
            'odd',
            'moss --prov',
            'moss --devel',
            'fern',
            'lichen',
            'Mesh_Agent',
            'mesh-1.5.0',
            'c++',
            'charts',
          )
          await pull(machine, 'added', 'fern --version 1.0.0+b', 'elsewhere', 'nested', 'alias --untar', 'short')
          await machine.run(client, ['template', 'up/lichen'], { isListing: true })
        },
        files: ['odd', 'added'],
      },
      {
        title: 'dependencies are locked',
        run: async (machine) => {
          const needs = Object.entries({ moss: '^1', fern: '1.x', lichen: '0.3' }).map(([name, version]) => ({
            name,
            version,
            repository: machine.url,
          }))
          await machine.write({
            'app/Chart.yaml': JSON.stringify({ apiVersion: 'v2', name: 'app', version: '1.0.0', dependencies: needs }),
          })
          await helm(machine, 'dependency update app')
          // The digest covers the repository's address.
          const lock = await readFile(join(machine.project, 'app/Chart.lock'), 'utf8')
          await machine.write({ 'app/Chart.lock': lock.replace(/^(?:digest|generated): .*/gm, '') })
        },
        files: ['app'],
      },
      {
        title: 'a release, a rebuild under the same version, and two removals',
        change: async ({ add, remove, index }) => {
          await add({ name: 'moss', version: '1.11.0' })
          await add({ name: 'moss', version: '1.10.0', more: 'description: rebuilt\n' })
          for (const file of ['moss-2.0.0-rc.1.tgz', 'charts-1.0.0.tgz']) await remove(file)
          await index()
        },
        run: async (machine) => {
          await search(machine)
          await pull(machine, 'later', 'moss --devel', 'moss --version 1.10.0 --prov')
          await machine.run(client, ['pull', 'up/charts'], { fails: true })
        },
        files: ['found', 'later'],
      },
      {
        title: 'an index with aliases and flow style, and one broken entry',
        change: ({ index }) => index(SHARED + BROKEN),
        run: async (machine) => {
          await search(machine)
          await pull(machine, 'shared', 'shared')
        },
        files: ['found', 'shared'],
      },
    ],
    differences: [
      {
        matches: /^file added\/(?:download.tgz: missing|short-1.0.0.tgz: added)$/,
        page: 'helm.md',
        says: 'always called `NAME-VERSION.tgz`',
      },
      ...(client.name === 'helm-4' ? [SKIPPED_ENTRY] : []),
    ],
  })
}
