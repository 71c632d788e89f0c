/** pip and uv install from stand-ins for indexes in JSON (PEP 691) and HTML (PEP 503), and from flat pages of wheels. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { metadataOf, type Project, sdist, type Upload, wheel } from '../../support/python-package.js'
import { type Answer, bytes, scriptedUpstream, status, tagged } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'
import type { ComparedMachine } from '../comparing/comparison.js'
import { installer, PIP, UV, withoutFolders, writeProject } from './installer-commands.js'

const LISTING = { isListing: true } as const
const hex = (algorithm: string, content: Buffer | string) => createHash(algorithm).update(content).digest('hex')
const page = (links: string[]): Answer =>
  tagged(Buffer.from(`<!DOCTYPE html><html><body>${links.join('<br>\n')}</body></html>`), {
    'content-type': 'text/html',
  })

/** Each project is served in JSON, unless `asHtml` replaces its page. The files are at another host. */
async function simpleIndex() {
  const files = new Map<string, Answer>()
  const index = await scriptedUpstream()
  const store = await scriptedUpstream((request, ...rest) =>
    (files.get(decodeURIComponent(request.url ?? '')) ?? status(404))(request, ...rest),
  )
  const projects = new Map<string, Record<string, unknown>[]>()
  const stored = ({ file, bytes: content, project }: Upload, headers = {}) => {
    files
      .set(`/ab/${file}`, bytes(content, headers))
      .set(`/ab/${file}.metadata`, bytes(Buffer.from(metadataOf(project))))
    return `${store.url}ab/${encodeURIComponent(file)}`
  }
  const publish = (name: string, about = {}) => {
    const document = { meta: { 'api-version': '1.4', _last_serial: 7 }, name, files: projects.get(name), ...about }
    const headers = { 'content-type': 'application/vnd.pypi.simple.v1+json' }
    index.answer(`/simple/${name}/`, tagged(Buffer.from(JSON.stringify(document)), headers))
  }
  return {
    url: `${index.url}simple/`,
    projects,
    publish,
    release: (name: string, upload: Upload, fields = {}, about = {}) => {
      const file = {
        filename: upload.file,
        url: stored(upload),
        hashes: { sha256: hex('sha256', upload.bytes) },
        size: upload.bytes.length,
        'requires-python': upload.project.requiresPython ?? null,
        'upload-time': '2020-01-02T03:04:05.678912Z',
        'core-metadata': { sha256: hex('sha256', metadataOf(upload.project)) },
        unknown: [1],
        ...fields,
      }
      projects.set(name, [...(projects.get(name) ?? []), file])
      publish(name, about)
    },
    asHtml: (name: string, upload: Upload, algorithm: string, headers = {}) => {
      const link = `<a href="${stored(upload, headers)}#${algorithm}=${hex(algorithm, upload.bytes)}">${upload.file}</a>`
      index.answer(`/simple/${name}/`, status(302, { location: `/moved/${name}/index.html` }))
      index.answer(`/moved/${name}/index.html`, page(['<a href="../">..</a>', link]))
    },
    close: async () => void (await Promise.all([index.close(), store.close()])),
  }
}

const of = (name: string, version: string, more: Partial<Project> = {}) => ({ name, version, ...more })
const WANTED = ['Moss.Stem', 'epoch', 'torchy', 'simple', 'by-sha384', 'mislabelled', 'undated']
const PIP_INSTALL = 'pip install --no-compile --upgrade --target site -r requirements.in'

compare({
  format: 'pypi',
  title: 'pip and uv at an index with odd projects',
  clients: [PIP, UV],
  upstream: async () => {
    const index = await simpleIndex()
    const { release, asHtml } = index
    release(
      'moss-stem',
      wheel(of('Moss.Stem', '1.0', { requires: ['leaf'] })),
      {},
      { 'project-status': { status: 'archived' } },
    )
    release('leaf', wheel(of('leaf', '1.0')))
    release('leaf', sdist(of('leaf', '1.0')), { 'upload-time': '2020-02-03T04:05:06Z' })
    release('leaf', wheel(of('leaf', '9.0', { requiresPython: '>=4' })))
    release('leaf', { ...sdist(of('leaf', '0.1')), file: 'leaf-2004d.tar.gz' }, { 'core-metadata': false })
    release('epoch', wheel(of('epoch', '1!2.0.post1')))
    release('simple', wheel(of('simple', '1.0')), { 'core-metadata': false }, { name: undefined })
    release('undated', wheel(of('undated', '1.0')), { 'upload-time': undefined, size: undefined })
    // Building this archive fails, so only its separate metadata tells what it needs.
    release('source-only', sdist(of('source-only', '1.0', { requires: ['leaf'] }), { more: 'raise SystemExit(1)\n' }))
    asHtml('torchy', wheel(of('torchy', '2.1.0+cpu')), 'sha256')
    asHtml('by-sha384', wheel(of('by-sha384', '1.0')), 'sha384')
    asHtml('mislabelled', wheel(of('mislabelled', '1.0')), 'md5', { 'content-type': 'text/html' })
    return index
  },
  steps: [
    {
      title: 'pip installs an epoch, a local version, and files with other hashes or without a date',
      run: async (machine) => {
        await writeProject(machine, WANTED)
        await installer(machine, PIP_INSTALL)
        await installer(machine, 'pip install --dry-run source-only')
        await installer(machine, 'pip index versions leaf', LISTING)
      },
      files: ['site'],
    },
    {
      title: 'uv locks them with the same hashes, sizes and dates',
      run: async (machine) => {
        await installer(machine, 'uv lock')
        await withoutFolders(machine)
        await installer(machine, 'uv pip install --target uv-site -r requirements.in')
      },
      files: ['uv.lock', 'short.lock', 'uv-site'],
    },
    {
      title: 'a release, and a yank with a reason for each file',
      change: ({ projects, release }) => {
        for (const file of projects.get('leaf') ?? []) file.yanked = `${file.filename} wilts`
        release('leaf', wheel(of('leaf', '1.1')), { 'upload-time': '2022-01-01T00:00:00Z' })
      },
      run: async (machine) => {
        assert.match(
          await installer(machine, 'pip install --dry-run --no-binary leaf leaf==1.0'),
          /leaf-1\.0\.tar\.gz wilts/,
        )
        await installer(machine, 'uv lock --upgrade')
        await withoutFolders(machine)
        await writeProject(machine, ['leaf==1.0'])
        await installer(machine, 'uv pip compile --exclude-newer 2021-01-01 --generate-hashes requirements.in', LISTING)
      },
      files: ['short.lock'],
    },
    {
      title: 'a project that is emptied, and a wheel that is rebuilt under its name',
      change: ({ projects, publish, asHtml }) => {
        projects.set('epoch', [])
        publish('epoch')
        asHtml('torchy', wheel(of('torchy', '2.1.0+cpu', { summary: 'again' })), 'sha256')
      },
      run: async (machine) => {
        await installer(machine, 'pip download epoch', { fails: true })
        await installer(machine, 'pip download torchy')
      },
      files: [],
    },
  ],
  differences: [
    { matches: /^file uv.lock: . (?:sdist = )?\{ url = /, page: 'pypi.md', says: 'has an address at Cairn' },
    { matches: /^(?:exit code|output) of `pip download epoch/, page: 'pypi.md', says: 'stays available' },
    { matches: /^(?:exit code|output) of `pip download torchy/, page: 'pypi.md', says: 'is refused with 409' },
  ],
})

/** At the upstream, the page is the value of --find-links. Cairn serves it as an index. */
function fromFlatPage(machine: ComparedMachine, line: string): Promise<string> {
  return installer(machine, machine.isDirect ? `${line} --no-index --find-links ${machine.url}` : line)
}

for (const path of ['', 'wheels/', 'whl/torch-2.1.0+cpu.html'])
  compare({
    format: 'pypi',
    title: `pip and uv at the flat page /${path}`,
    clients: [PIP, UV],
    upstream: async () => {
      const site = await scriptedUpstream(status(path.endsWith('.html') ? 403 : 404))
      const links = ['<a href="?C=N;O=D">Name</a>', '<a href="README.txt">README.txt</a>']
      const release = (project: Project) => {
        const { file, bytes: content } = wheel(project)
        site.answer(new URL(`cpu/${encodeURIComponent(file)}`, site.url + path).pathname, bytes(content))
        links.push(`<a href="cpu/${encodeURIComponent(file)}">${file.slice(0, 10)}..&gt;</a>`)
        site.answer(`/${path}`, page(links))
      }
      release(of('torchy', '2.1.0+cpu'))
      release(of('torchy-Scatter', '1.0', { requires: ['torchy'] }))
      return { ...site, url: site.url + path, release }
    },
    steps: [
      {
        title: 'uv installs projects whose names begin alike',
        run: async (machine) => void (await fromFlatPage(machine, 'uv pip install --target uv-site torchy-scatter')),
        files: ['uv-site'],
      },
      {
        title: 'pip installs a release and a new project',
        change: ({ release }) => {
          release(of('torchy', '2.2.0+cpu'))
          release(of('newcomer', '1.0', { requires: ['torchy'] }))
        },
        run: async (machine) => void (await fromFlatPage(machine, 'pip install --no-compile --target site newcomer')),
        files: ['site'],
      },
    ],
  })
