/** Reads the protocol versions of a provider from the list of its versions in Artifactory or Nexus. */
import { z } from 'zod'
import type { IndexedFiles, PackageIndex } from '../../protocol/format/imported-products.js'
import { longJsonIn } from '../../protocol/runtime/reading/json-in.js'
import { pace } from '../../protocol/runtime/reading/pace.js'

const providerVersions = z.object({
  versions: z.array(
    z.object({
      version: z.string(),
      protocols: z.array(z.string()).catch([]),
      platforms: z.array(z.object({ os: z.string(), arch: z.string() })).catch([]),
    }),
  ),
})

export const index: PackageIndex = {
  nameIn: /^(?:v1\/providers\/)?([\w-]+\/[\w-]+)\/[^/]+\/(?:download\/\w+\/\w+\/)?terraform-provider-[^/]+$/,
  at: (name) => `v1/providers/${name}/versions`,
  read: providerFacts,
}

async function providerFacts(body: Buffer, name: string): Promise<IndexedFiles> {
  const facts: IndexedFiles = new Map()
  const start = `terraform-provider-${name.slice(name.indexOf('/') + 1)}`
  for (const { version, protocols, platforms } of providerVersions.safeParse(await longJsonIn(body)).data?.versions ??
    []) {
    if (pace.isDue) await pace.rest()
    const entry = JSON.stringify({ protocols })
    for (const { os, arch } of platforms) facts.set(`${start}_${version}_${os}_${arch}.zip`.toLowerCase(), { entry })
  }
  return facts
}
