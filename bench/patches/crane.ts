/** Pushes images to one tag at the primary, and pulls that tag from nodes, with crane. It checks the digest of every layer. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runs } from '../projects/project.js'
import type { Rig } from '../rig/rig.js'
import { costOf, type FarNode, type FarOffices, type TransferCost } from './far-offices.js'

export interface CraneTag {
  /** Takes the paths of compressed layers. Returns when every node knows of the image. */
  push(layers: readonly string[]): Promise<void>
  pull(node: FarNode): Promise<TransferCost>
}

export async function craneTag(rig: Rig, program: string, { primary, rest, settled }: FarOffices): Promise<CraneTag> {
  await rest.createRepository('images', 'docker', true)
  const home = await rig.directory()
  const auths = { [new URL(primary.url).host]: { auth: btoa(rest.authorization.replace('Bearer ', 'admin:')) } }
  await writeFile(join(home, 'config.json'), JSON.stringify({ auths }))
  const crane = async (...args: string[]): Promise<void> => {
    await runs(program, [...args, '--insecure'], { cwd: home, env: { HOME: home, DOCKER_CONFIG: home, NO_PROXY: '*' } })
  }
  const tagAt = (url: string): string => `${new URL(url).host}/images/shop:nightly`
  return {
    push: async (layers) => {
      await crane('append', '--oci-empty-base', '-t', tagAt(primary.url), ...layers.flatMap((layer) => ['-f', layer]))
      await settled()
    },
    pull: async (node) => {
      const layout = await mkdtemp(join(home, 'pulled-'))
      const cost = await costOf(node, () => crane('pull', '--format', 'oci', tagAt(node.url), layout))
      await rm(layout, { recursive: true })
      return cost
    },
  }
}
