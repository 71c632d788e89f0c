/** `cairn repo mirror`: creates a remote repository for each of several container registries. Running it again changes only what differs. */
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listOf } from '../client.js'
import { type ClientFlags, connect, print, type Terminal, tableOf } from '../terminal.js'
import { clientCommand } from './options.js'

export function mirrorCommand(terminal: Terminal): Command {
  return clientCommand('mirror', 'mirror container registries, each in a remote repository that is named after it')
    .argument(
      '<registry...>',
      'its name in image names, such as images.example; NAME=URL if it answers elsewhere than at https://NAME',
    )
    .option('--private', 'only users with a grant may pull from the new repositories')
    .action(async (registries: string[], flags: ClientFlags & { private?: true }) => {
      const wanted = registries.map(parseRegistry)
      const client = await connect(flags, terminal)
      const existing = await client.all('GET /repositories', { query: { limit: 1000 } })
      const mirrors: typeof existing = []
      for (const { name, url } of wanted) {
        const known = existing.find(({ mirror_of }) => listOf(mirror_of).includes(name))
        const fields = {
          key: name.replace(':', '-'),
          format: 'oci',
          repo_type: 'remote',
          is_public: !flags.private,
          upstream_url: url ?? `https://${name}`,
          mirror_of: [name],
        }
        if (!known) mirrors.push(await client.call('POST /repositories', { body: fields }))
        else if (url === undefined) mirrors.push(known)
        else
          mirrors.push(await client.call('PATCH /repositories/{key}', { key: known.key, body: { upstream_url: url } }))
      }
      print(terminal, flags, mirrors, () =>
        tableOf({ REGISTRY: 'mirror_of', KEY: 'key', UPSTREAM: 'upstream_url' }, mirrors),
      )
    })
}

function parseRegistry(text: string): { name: string; url: string | undefined } {
  const [, name, url] = /^([\w.-]+(?::\d+)?)(?:=(https?:\/\/.+))?$/.exec(text) ?? []
  if (name === undefined)
    throw new RegistryError('invalid', 'Name a registry like images.example or images.example=https://cache.example')
  return { name: name.toLowerCase(), url }
}
