/** Asks Docker and Podman for their mirrors. */
import { z } from 'zod'
import type { AskClient, ClientSource } from '../../protocol/format/client-setup.js'
import { RegistryError } from '../../protocol/runtime/errors.js'

const mirroredSchema = z.object({ Mirrors: z.array(z.object({ Location: z.string(), Insecure: z.boolean() })) })

export async function dockerSources(ask: AskClient): Promise<ClientSource[]> {
  const mirrors = z
    .array(z.string())
    .nullable()
    .parse(JSON.parse(await ask(['info', '--format', '{{json .RegistryConfig.Mirrors}}'])))
  return atLeastOne((mirrors ?? []).map((address) => ({ address, scope: 'mirror' })))
}

export async function podmanSources(ask: AskClient): Promise<ClientSource[]> {
  const registries = z
    .record(z.string(), z.unknown())
    .parse(JSON.parse(await ask(['info', '--format', '{{json .Registries}}'])))
  return atLeastOne(
    Object.entries(registries).flatMap(([scope, registry]) => {
      const first = mirroredSchema.safeParse(registry).data?.Mirrors[0]
      return first ? { address: `${first.Insecure ? 'http' : 'https'}://${first.Location}`, scope } : []
    }),
  )
}

function atLeastOne(mirrors: ClientSource[]): ClientSource[] {
  if (mirrors.length === 0) throw new RegistryError('missing', 'It has no mirror, so the name of each image decides')
  return mirrors
}
