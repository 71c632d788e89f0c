/** Pushes images of random layers to the primary, and pulls them from nodes with the requests of a container runtime. */
import { createHash } from 'node:crypto'
import { digestOf } from '../../test/support/oci-registry.js'
import { MANIFEST, randomImage } from '../rig/image-registry.js'
import { IMAGES, type WideFleet } from './wide-fleet.js'

export interface ImagePart {
  path: string
  digest: string
}

export interface PushedImage {
  manifest: ImagePart
  blobs: ImagePart[]
  bytes: number
}

/** Returns when every node knows of the image. */
export async function pushImage(fleet: WideFleet, name: string, layerBytes: readonly number[]): Promise<PushedImage> {
  const { manifest, blobs } = randomImage(layerBytes)
  const base = `/v2/${IMAGES}/${name}`
  for (const blob of blobs) await fleet.rest.send('POST', `${base}/blobs/uploads/?digest=${digestOf(blob)}`, blob)
  await fleet.rest.send('PUT', `${base}/manifests/1`, manifest, MANIFEST)
  await fleet.settled()
  return {
    manifest: { path: `${base}/manifests/1`, digest: digestOf(manifest) },
    blobs: blobs.map(digestOf).map((digest) => ({ path: `${base}/blobs/${digest}`, digest })),
    bytes: blobs.reduce((sum, blob) => sum + blob.length, manifest.length),
  }
}

/** Reads the manifest, and then all blobs at once. Throws unless each arrives in time and has its digest. */
export async function pullImage(
  url: string,
  image: PushedImage,
  authorization: string,
  deadlineMs = 900_000,
): Promise<void> {
  const read = async ({ path, digest }: ImagePart) => {
    const reply = await fetch(url + path, { headers: { authorization }, signal: AbortSignal.timeout(deadlineMs) })
    if (!reply.ok) throw new Error(`${reply.url} answered ${reply.status}: ${await reply.text()}`)
    const hash = createHash('sha256')
    for await (const chunk of reply.body ?? []) hash.update(chunk)
    if (`sha256:${hash.digest('hex')}` !== digest) throw new Error(`${reply.url} sent wrong bytes`)
  }
  await read(image.manifest)
  await Promise.all(image.blobs.map(read))
}

export async function pullEverywhere({ nodes, rest }: WideFleet, image: PushedImage): Promise<void> {
  await Promise.all(nodes.map(({ url }) => pullImage(url, image, rest.authorization)))
}
