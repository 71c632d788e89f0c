/** `cairn explain`: explains why a repository does or does not serve a package. */
import type { Command } from 'commander'
import { listOf, printable } from '../client.js'
import type { QueryOf, ReplyOf } from '../routes.js'
import { ago, type ClientFlags, connect, print, type Terminal } from '../terminal.js'
import { clientCommand } from './options.js'

type Explained = ReplyOf<'GET /repositories/{key}/explain'>

export function explainCommand(terminal: Terminal): Command {
  return clientCommand('explain', 'explain why a repository does or does not serve a package')
    .argument('<key>', 'key of the repository')
    .argument('<package>', 'name, name@version or image:tag')
    .action(async (key: string, asked: string, flags: ClientFlags) => {
      const client = await connect(flags, terminal)
      const found = await client.call('GET /repositories/{key}/explain', { key, query: queryOf(asked) })
      print(terminal, flags, found, () => sentences(found).join('\n'))
    })
}

/** The search for '@' skips the first character, since names such as @types/node begin with '@'. */
function queryOf(asked: string): QueryOf<'GET /repositories/{key}/explain'> {
  const at = asked.indexOf('@', 1)
  return at < 0 ? { package: asked } : { package: asked.slice(0, at), version: asked.slice(at + 1) }
}

function sentences(found: Explained): string[] {
  const members = listOf(found.members)
  const newest = found.newest_refused
  return [
    `${found.allowed === true ? 'Yes' : 'No'}: ${said(found.reason)}.`,
    ...(newest ? [`The newest version, ${said(newest.version)}, cannot be used: ${said(newest.reason)}.`] : []),
    ...members.map(
      (member) =>
        `  ${said(member.key)} (${said(member.repo_type)}): ${[said(member.reason), ...details(member)].join('; ')}.`,
    ),
  ]
}

function details({ age_seconds, stale, files, files_held }: Explained['members'][number]): string[] {
  return [
    ...(typeof age_seconds === 'number' ? [`according to its upstream, ${ago(age_seconds)}`] : []),
    ...(stale === true ? ['its upstream could not be reached for a newer answer'] : []),
    ...(typeof files === 'number' && files > 0 ? [`${said(files_held)} of ${files} files are stored here`] : []),
  ]
}

/** Makes a text printable, without the full stop that some reasons end with. */
function said(value: unknown): string {
  return printable(String(value)).replace(/\.$/, '')
}
