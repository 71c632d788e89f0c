/** Small images in the repository `images` of an in-memory fleet, pushed and deleted as clients do. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import type { RepositoryRecord } from '../../../protocol/contract/records/repositories.js'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { ORIGIN } from '../../support/request.js'

export const IMAGE = 'application/vnd.oci.image.manifest.v1+json'
export const INDEX = 'application/vnd.oci.image.index.v1+json'
export const CONFIG = '{}'

export const at = (path: string): string => `${ORIGIN}/v2/images/${path}`
export const digestOf = (bytes: string): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`

function descriptor(bytes: string, mediaType: string): object {
  return { mediaType, digest: digestOf(bytes), size: Buffer.byteLength(bytes) }
}

export function imageOf(layers: string[], note = ''): string {
  const config = descriptor(CONFIG, 'application/vnd.oci.image.config.v1+json')
  const held = layers.map((layer) => descriptor(layer, 'application/vnd.oci.image.layer.v1.tar'))
  return JSON.stringify({ schemaVersion: 2, mediaType: IMAGE, config, layers: held, annotations: { note } })
}

/** A signature, SBOM or similar: an image with a subject. */
export function about(subject: string, layer: string): string {
  return JSON.stringify({ ...JSON.parse(imageOf([layer])), subject: descriptor(subject, IMAGE) })
}

export function indexOf(...manifests: string[]): string {
  const named = manifests.map((manifest) => descriptor(manifest, JSON.parse(manifest).mediaType))
  return JSON.stringify({ schemaVersion: 2, mediaType: INDEX, manifests: named })
}

export class Images {
  readonly fleet: MemoryFleet
  readonly record: RepositoryRecord
  readonly ann: Send

  private constructor(fleet: MemoryFleet, record: RepositoryRecord, ann: Send) {
    this.fleet = fleet
    this.record = record
    this.ann = ann
  }

  static async open(settings: Partial<RepositoryRecord> = {}): Promise<Images> {
    const fleet = await MemoryFleet.open()
    const record = await fleet.repository('images', 'oci', settings)
    return new Images(fleet, record, fleet.client('primary', `Bearer ${await fleet.token('ann')}`))
  }

  async upload(name: string, bytes: string): Promise<void> {
    const url = at(`${name}/blobs/uploads/?digest=${digestOf(bytes)}`)
    assert.equal((await this.ann(url, { method: 'POST', body: bytes })).status, 201)
  }

  /** Uploads the blobs of an image and its manifest. Returns the digest of the manifest. */
  async push(name: string, tag: string, layers: string[], note = ''): Promise<string> {
    for (const each of [CONFIG, ...layers]) await this.upload(name, each)
    const image = imageOf(layers, note)
    assert.equal((await this.put(name, tag, image)).status, 201)
    return digestOf(image)
  }

  put(name: string, reference: string, body: string): Promise<Response> {
    return this.ann(at(`${name}/manifests/${reference}`), { method: 'PUT', body })
  }

  remove(name: string, reference: string): Promise<Response> {
    return this.ann(at(`${name}/manifests/${reference}`), { method: 'DELETE' })
  }

  async status(path: string): Promise<number> {
    return (await this.ann(at(path), { method: 'HEAD' })).status
  }

  /** The number of bytes that count towards the quota. */
  used(): Promise<number> {
    return this.fleet.ledger.usage(this.record.scope)
  }
}
