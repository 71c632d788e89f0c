/** The RPM script, as curl and dnf use the repository: uploads, removal, files beside the packages, and the signed indexes. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { gunzipSync } from 'node:zlib'
import { untilDespiteErrors } from '../../support/fleet.js'
import { rpmPackage } from '../../support/rpm-package.js'
import { type Place, read, type Script, type SendOptions } from '../script.js'

const plain = rpmPackage({
  name: 'matrix',
  version: '1.0',
  epoch: 1,
  licence: 'GPL-2.0-only',
  summary: 'a < b & c\u0007',
})
const other = rpmPackage({ name: 'matrix', version: '1.0', epoch: 1, summary: 'Other bytes' })
const uploaded = rpmPackage({ name: 'matrix-tools', version: '2.0~rc1', release: '3.el9', arch: 'x86_64' })
const removed = rpmPackage({ name: 'matrix-gone' })
const COMPS =
  '<?xml version="1.0"?>\n<!DOCTYPE comps PUBLIC "-//Cairn//DTD Comps//EN" "comps.dtd">\n<comps><group/></comps>\n'
const PATH = '/el9/matrix-1.0-1.noarch.rpm'
const UPLOADED = '/Packages/matrix-tools-2.0~rc1-3.el9.x86_64.rpm'
const GONE = '/Packages/matrix-gone-1.0-1.noarch.rpm'

export const rpmScript: Script = {
  format: 'rpm',
  upstream: '',
  writes: [
    {
      name: 'stores a package under the path that the client chose',
      run: async (place) => {
        const reply = await write(place, PATH, { method: 'PUT', body: plain })
        assert.equal(reply.status, 201, await reply.clone().text())
        const { name, version, sha256 } = (await reply.json()) as Record<string, string>
        assert.deepEqual([name, version, sha256], ['matrix', '1:1.0-1.noarch', hash(plain)])
      },
    },
    {
      name: 'accepts the same bytes again, and refuses others',
      run: async (place) => {
        assert.equal((await write(place, PATH, { method: 'PUT', body: plain })).status, 200)
        assert.equal((await write(place, PATH, { method: 'PUT', body: other })).status, 409)
        const elsewhere = await write(place, '/el8/matrix.rpm', { method: 'PUT', body: plain })
        assert.equal(elsewhere.status, 409)
        assert.match(await elsewhere.text(), /el9\/matrix-1\.0-1\.noarch\.rpm/)
      },
    },
    {
      name: 'takes the path from the package when it is uploaded without one',
      run: async (place) => {
        const reply = await write(place, '/upload', { method: 'POST', body: uploaded })
        assert.equal(reply.status, 201, await reply.clone().text())
        assert.equal(reply.headers.get('location'), place.writeTo + encodeURI(UPLOADED))
        assert.equal((await write(place, '/upload', { method: 'PUT', body: uploaded })).status, 200)
        const form = { method: 'POST', body: formOf(uploaded), headers: { 'content-type': FORM } }
        assert.equal((await write(place, '/upload', form)).status, 200)
      },
    },
    {
      name: 'refuses what is no package, and paths that clients cannot use',
      run: async (place) => {
        for (const [path, body] of [
          ['/no.rpm', 'no package'],
          ['/cut.rpm', plain.subarray(0, plain.length - 1)],
          ['/upload', ''],
          ['/matrix.txt', plain],
          ['/repodata/matrix.rpm', plain],
          ['/repodata/repomd.xml', '<repomd/>'],
          ['/repodata/comps.xml', 'no groups'],
          ['/a%20b/matrix.rpm', plain],
        ] as const) {
          const reply = await write(place, path, { method: 'PUT', body })
          assert.equal(reply.status, 400, `${path}: ${await reply.text()}`)
        }
        assert.equal((await read(place, '/no.rpm', 'writeTo')).status, 404)
      },
    },
    {
      name: 'removes a package, and accepts only the same bytes at its path again',
      run: async (place) => {
        assert.equal((await write(place, '/upload', { method: 'POST', body: removed })).status, 201)
        assert.equal((await write(place, GONE, { method: 'DELETE' })).status, 204)
        assert.equal((await write(place, GONE, { method: 'DELETE' })).status, 404)
        assert.equal((await read(place, GONE, 'writeTo')).status, 404)
        assert.equal((await write(place, GONE, { method: 'PUT', body: other })).status, 409)
      },
    },
    {
      name: 'replaces the groups of packages with each upload',
      run: async (place) => {
        const put = (body: string) => write(place, '/repodata/comps.xml', { method: 'PUT', body })
        assert.equal((await put('<comps/>')).status, 201)
        assert.equal((await put(COMPS)).status, 201)
        assert.equal((await put(COMPS)).status, 200)
        assert.equal(await (await read(place, '/repodata/comps.xml', 'writeTo')).text(), COMPS)
        assert.equal((await write(place, '/repodata/modules.yaml', { method: 'DELETE' })).status, 404)
      },
    },
    {
      name: 'lists all of this soon',
      isIndexed: true,
      run: async (place) => {
        // The indexes of a remote repository are read only when those of its upstream are complete.
        for (const from of ['writeTo', 'readFrom'] as const) {
          await untilDespiteErrors(async () => (await listed(place, from)).length === 2)
          await untilDespiteErrors(async () =>
            (await indexText(place, 'repomd.xml', from)).includes('<data type="group">'),
          )
        }
      },
    },
    {
      name: 'refuses to write or remove without credentials',
      run: async (place) => {
        for (const [method, path] of [
          ['PUT', '/anonymous.rpm'],
          ['POST', '/upload'],
          ['DELETE', PATH],
          ['PUT', '/repodata/comps.xml'],
        ] as const)
          assert.equal((await place.send(place.writeTo + path, { method, body: plain })).status, 401, path)
      },
    },
  ],
  reads: [
    {
      name: 'lists its packages, with the places and digests of their files',
      isIndexed: true,
      run: async (place) => {
        const packages = await listed(place)
        assert.deepEqual(packages.map(({ href }) => `/${href}`).sort(), [UPLOADED, PATH])
        for (const { href, digest } of packages) {
          const reply = await read(place, `/${href}`)
          assert.match(reply.headers.get('cache-control') ?? '', /immutable/)
          assert.equal(hash(Buffer.from(await reply.arrayBuffer())), digest)
        }
        const primary = await listOf(place, 'primary')
        assert.match(primary, /<summary>a &#60; b &#38; c<\/summary>/)
        assert.match(primary, /<version epoch="1" ver="1.0" rel="1"\/>/)
      },
    },
    {
      name: 'names every index with its digest and size, and signs that',
      isIndexed: true,
      run: async (place) => {
        const repomd = await indexText(place, 'repomd.xml')
        const types = [...repomd.matchAll(/<data type="(\w+)">/g)].map(([, type]) => type)
        assert.deepEqual(types, ['primary', 'filelists', 'other', 'group'])
        for (const { href, digest, size } of named(repomd)) {
          const reply = await read(place, `/${href}`)
          assert.match(reply.headers.get('cache-control') ?? '', /immutable/)
          const bytes = Buffer.from(await reply.arrayBuffer())
          assert.deepEqual([hash(bytes), bytes.length], [digest, size])
        }
        assert.match(await indexText(place, 'repomd.xml.asc'), /^-----BEGIN PGP SIGNATURE-----/)
        assert.match(await indexText(place, 'repomd.xml.key'), /^-----BEGIN PGP PUBLIC KEY BLOCK-----/)
      },
    },
    {
      name: 'replies 304 for an unchanged index, which clients must ask about each time',
      isIndexed: true,
      run: async (place) => {
        const reply = await read(place, '/repodata/repomd.xml')
        assert.match(reply.headers.get('cache-control') ?? '', /no-cache/)
        const etag = reply.headers.get('etag') ?? ''
        assert.equal((await read(place, '/repodata/repomd.xml', 'readFrom', { 'if-none-match': etag })).status, 304)
      },
    },
    {
      name: 'serves packages whole and in ranges',
      run: async (place) => {
        const reply = await read(place, PATH)
        assert.equal(reply.headers.get('content-type'), 'application/x-rpm')
        assert.ok(Buffer.from(await reply.arrayBuffer()).equals(plain))
        const part = await read(place, UPLOADED, 'readFrom', { range: 'bytes=0-3' })
        assert.equal(part.status, 206)
        assert.equal(Buffer.from(await part.arrayBuffer()).toString('hex'), 'edabeedb')
      },
    },
    {
      name: 'lists folders, and replies 404 for what does not exist',
      hosted: true,
      run: async (place) => {
        const reply = await read(place, '/el9/', 'readFrom', { accept: 'application/json' })
        const { files } = (await reply.json()) as { files: { name: string }[] }
        assert.deepEqual(
          files.map(({ name }) => name),
          [PATH.slice(5)],
        )
        for (const path of [GONE, '/nothing.rpm', '/repodata/nothing', '/repodata/updateinfo.xml'])
          assert.equal((await read(place, path)).status, 404, path)
      },
    },
  ],
  refusals: [
    {
      name: 'refuses a package for the time being',
      run: async (place) => {
        const later = rpmPackage({ name: 'matrix-later' })
        const reply = await write(place, '/later.rpm', { method: 'PUT', body: later })
        assert.equal(reply.status, 503)
        assert.ok(reply.headers.get('retry-after'))
        assert.equal((await read(place, '/later.rpm')).status, 404)
      },
    },
  ],
}

const FORM = 'multipart/form-data; boundary=cairn'

function formOf(content: Buffer): Buffer {
  const head = '--cairn\r\ncontent-disposition: form-data; name="file"; filename="matrix.rpm"\r\n\r\n'
  return Buffer.concat([Buffer.from(head), content, Buffer.from('\r\n--cairn--\r\n')])
}

function write(place: Place, path: string, init: SendOptions): Promise<Response> {
  return place.send(place.writeTo + path, { ...init, headers: { authorization: place.authorization, ...init.headers } })
}

async function indexText(place: Place, name: string, from: 'readFrom' | 'writeTo' = 'readFrom'): Promise<string> {
  const reply = await read(place, `/repodata/${name}`, from)
  const text = await reply.text()
  assert.equal(reply.status, 200, text)
  return text
}

/** The files that a repomd.xml names. */
function named(repomd: string): { href: string; digest: string; size: number }[] {
  return [...repomd.matchAll(/<data [\s\S]+?<\/data>/g)].map(([data]) => ({
    href: /href="([^"]+)"/.exec(data)?.[1] ?? '',
    digest: /<checksum type="sha256">(\w+)</.exec(data)?.[1] ?? '',
    size: Number(/<size>(\d+)</.exec(data)?.[1]),
  }))
}

async function listOf(place: Place, list: string, from: 'readFrom' | 'writeTo' = 'readFrom'): Promise<string> {
  const file = named(await indexText(place, 'repomd.xml', from)).find(({ href }) => href.endsWith(`-${list}.xml.gz`))
  assert.ok(file)
  return gunzipSync(await (await read(place, `/${file.href}`, from)).arrayBuffer()).toString()
}

async function listed(
  place: Place,
  from: 'readFrom' | 'writeTo' = 'readFrom',
): Promise<{ href: string; digest: string }[]> {
  const primary = await listOf(place, 'primary', from)
  const packages = [...primary.matchAll(/<package [\s\S]+?<\/package>/g)].map(([text]) => ({
    href: /<location href="([^"]+)"/.exec(text)?.[1] ?? '',
    digest: /pkgid="YES">(\w+)</.exec(text)?.[1] ?? '',
  }))
  assert.match(primary, new RegExp(` packages="${packages.length}">`))
  return packages
}

function hash(bytes: Buffer): string {
  return createHash('sha256').update(bytes).digest('hex')
}
