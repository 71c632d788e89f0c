/**
 * An upstream that replaces its indexes between any two requests, as a busy mirror seems to do for an unlucky client. Its only package,
 * moss, has the number of the generation as its version.
 */
import { createHash } from 'node:crypto'
import { gzipSync } from 'node:zlib'
import { Keyring } from '../../primary/packages/openpgp/keyring.js'
import { SigningKey } from '../../protocol/runtime/openpgp/signing-key.js'
import { type Answer, bytes, scriptedUpstream, status } from './upstream.js'

type Files = Map<string, Buffer>

export interface Moves {
  /** Lists are at paths that contain their digests, and stay there. Otherwise only the newest lists can be read. */
  isLasting: boolean
  /** Whether the indexes are replaced before a request. Default: before each one. */
  isReplaced?: () => boolean
}

export interface MovingUpstream {
  url: string
  /** The public key for the signatures of the indexes, in ASCII armour. */
  publicKey: string
  generation(): number
  /** Nothing is replaced before this is called. */
  start(): void
  close(): Promise<void>
}

/** For apt, with the suite `stable` and the component `main`. */
export function movingApt(moves: Moves): Promise<MovingUpstream> {
  return moving(moves, aptFiles)
}

/** For dnf. */
export function movingRpm(moves: Moves): Promise<MovingUpstream> {
  return moving(moves, rpmFiles)
}

async function moving(
  { isLasting, isReplaced = () => true }: Moves,
  filesOf: (generation: number, isLasting: boolean, keys: Keyring) => Files,
): Promise<MovingUpstream> {
  const keys = new Keyring([await SigningKey.create('moving', '2026-01-01T00:00:00Z')])
  let generation = 0
  let isMoving = false
  const files: Files = new Map()
  const replace = () => {
    for (const [path, content] of filesOf(++generation, isLasting, keys)) files.set(path, content)
  }
  replace()
  const answer: Answer = (request, response, nth) => {
    if (isMoving && isReplaced()) replace()
    const file = files.get(request.url ?? '')
    ;(file ? bytes(file) : status(404))(request, response, nth)
  }
  const { url, close } = await scriptedUpstream(answer)
  return {
    url,
    close,
    publicKey: keys.signer(new Date().toISOString()).publicKey,
    generation: () => generation,
    start: () => {
      isMoving = true
    },
  }
}

function aptFiles(generation: number, isLasting: boolean, keys: Keyring): Files {
  const name = `moss_${generation}_amd64.deb`
  const list = Buffer.from(`Package: moss
Version: ${generation}
Architecture: amd64
Maintainer: Ann <ann@example.test>
Filename: pool/${name}
Size: 1000
SHA256: ${sha256(Buffer.from(name))}
Description: ${summaryOf(generation)}

`)
  const files: Files = new Map()
  const folder = 'main/binary-amd64'
  const sums: string[] = []
  for (const [file, content] of Object.entries({ Packages: list, 'Packages.gz': gzipSync(list) })) {
    files.set(`/dists/stable/${folder}/${file}`, content)
    if (isLasting) files.set(`/dists/stable/${folder}/by-hash/SHA256/${sha256(content)}`, content)
    sums.push(` ${sha256(content)} ${content.length} ${folder}/${file}\n`)
  }
  const at = new Date().toISOString()
  const release = `Suite: stable
Codename: stable
Architectures: amd64
Components: main
Date: ${new Date(at).toUTCString()}
Acquire-By-Hash: ${isLasting ? 'yes' : 'no'}
SHA256:
${sums.join('')}`
  return files.set('/dists/stable/InRelease', Buffer.from(keys.signer(at).clearSign(release)))
}

function rpmFiles(generation: number, isLasting: boolean): Files {
  const files: Files = new Map()
  const version = `<version epoch="0" ver="${generation}" rel="1"/>`
  const pkgid = sha256(Buffer.from(`moss ${generation}`))
  const lists = {
    primary: `<metadata xmlns="http://linux.duke.edu/metadata/common" xmlns:rpm="http://linux.duke.edu/metadata/rpm" packages="1">
<package type="rpm"><name>moss</name><arch>noarch</arch>${version}<checksum type="sha256" pkgid="YES">${pkgid}</checksum>
<summary>${summaryOf(generation)}</summary><description/><packager/><url/><time file="1" build="1"/>
<size package="1" installed="1" archive="1"/><location href="moss-${generation}-1.noarch.rpm"/>
<format><rpm:license>MIT</rpm:license><rpm:header-range start="1" end="2"/></format></package></metadata>`,
    filelists: `<filelists xmlns="http://linux.duke.edu/metadata/filelists" packages="1">
<package pkgid="${pkgid}" name="moss" arch="noarch">${version}<file>/usr/share/moss</file></package></filelists>`,
  }
  const entries = Object.entries(lists).map(([type, text]) => {
    const [content, packed] = [Buffer.from(text), gzipSync(text)]
    const path = `repodata/${isLasting ? `${sha256(packed)}-` : ''}${type}.xml.gz`
    files.set(`/${path}`, packed)
    return `<data type="${type}"><checksum type="sha256">${sha256(packed)}</checksum>
<open-checksum type="sha256">${sha256(content)}</open-checksum><location href="${path}"/>
<timestamp>${generation}</timestamp><size>${packed.length}</size><open-size>${content.length}</open-size></data>`
  })
  const index = `<?xml version="1.0" encoding="UTF-8"?>
<repomd xmlns="http://linux.duke.edu/metadata/repo"><revision>${generation}</revision>${entries.join('')}</repomd>`
  return files.set('/repodata/repomd.xml', Buffer.from(index))
}

/** The packages differ in length, since lists of another size fail in another way. */
function summaryOf(generation: number): string {
  return 'green '.repeat(1 + (generation % 7)).trim()
}

function sha256(bytes: Uint8Array): string {
  return createHash('sha256').update(bytes).digest('hex')
}
