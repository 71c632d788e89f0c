/** OSV documents about made-up packages, and the requests that bring them to a registry. */
import assert from 'node:assert/strict'
import type { z } from 'zod'
import type { advisoryImportShape } from '../../protocol/rest/shapes/advisories.js'
import type { TestFleet } from '../support/fleet.js'
import { publishDocument } from '../support/npm-package.js'
import { zip } from '../support/zip-writer.js'

export type OsvDocument = { id: string } & Record<string, unknown>

/** `events`: such as `introduced:0 fixed:1.2.0`. */
export function affected(ecosystem: string, name: string, events: string, more: object = {}): object {
  const listed = events.split(' ').map((event) => Object.fromEntries([event.split(/:(.*)/, 2)]))
  return { package: { ecosystem, name }, ranges: events === '' ? [] : [{ type: 'ECOSYSTEM', events: listed }], ...more }
}

export function osv(id: string, entries: object | object[], more: object = {}): OsvDocument {
  return { id, modified: '2026-01-01T00:00:00Z', summary: `Trouble ${id}`, affected: [entries].flat(), ...more }
}

export function rated(severity: string): object {
  return { database_specific: { severity } }
}

export function archiveOf(documents: readonly OsvDocument[]): Buffer {
  return zip(documents.map((document) => ({ name: `${document.id}.json`, content: JSON.stringify(document) })))
}

/** Enough advisories about packages that nobody uses for a file to count as the archive of each ecosystem. */
export function wholeEcosystems(...ecosystems: string[]): OsvDocument[] {
  return ecosystems.flatMap((ecosystem) =>
    Array.from({ length: 101 }, (_, at) => {
      const id = `${at === 0 ? 'MAL' : 'TEST'}-${ecosystem.replace(/\W/g, '')}-${at}`
      return osv(id, affected(ecosystem, `unused-${at}`, 'introduced:0'), rated('LOW'))
    }),
  )
}

type Primary = Pick<TestFleet, 'primaryUrl' | 'admin'>

export function upload({ primaryUrl, admin }: Primary, source: string, file: Buffer | object): Promise<Response> {
  const body = Buffer.isBuffer(file) ? new Uint8Array(file) : JSON.stringify(file)
  const url = `${primaryUrl}/api/v1/advisory-sources/${source}/files`
  return fetch(url, { method: 'POST', headers: { authorization: admin }, body })
}

export async function imported(primary: Primary, source: string, file: Buffer | object) {
  const reply = await upload(primary, source, file)
  const text = await reply.text()
  assert.equal(reply.status, 200, text)
  return JSON.parse(text) as z.output<typeof advisoryImportShape>
}

export async function publishNpm({ primaryUrl, admin }: Primary, key: string, name: string, ...versions: string[]) {
  for (const version of versions) {
    const reply = await fetch(`${primaryUrl}/repository/${key}/${name}`, {
      method: 'PUT',
      headers: { authorization: admin, 'content-type': 'application/json' },
      body: JSON.stringify(publishDocument({ name, version })),
    })
    assert.equal(reply.status, 201, await reply.text())
  }
}

/** The status, and the text of a refusal. */
export async function downloadNpm(url: string, key: string, name: string, version: string): Promise<string> {
  const reply = await fetch(`${url}/repository/${key}/${name}/-/${name}-${version}.tgz`)
  const text = await reply.text()
  return reply.ok ? '200' : `${reply.status} ${text}`
}
