/** `cairn who-uses`, and `cairn lock-file …` for the lock files that its answer includes. */

import { basename } from 'node:path'
import { type Command, Option } from 'commander'
import type { z } from 'zod'
import { labelOf } from '../../protocol/format/reason.js'
import { placesInWords } from '../../protocol/rest/shapes/place-words.js'
import { REFUSAL_WORDS } from '../../protocol/rest/shapes/refusal-words.js'
import type { blockedShape, whoUsesShape } from '../../protocol/rest/shapes/who-uses.js'
import { listOf } from '../client.js'
import { OUTCOME_EXIT, usageError } from '../exit-code.js'
import { type ClientFlags, connect, counted, print, type Terminal, table } from '../terminal.js'
import { outputsText } from './build.js'
import { readTextFile } from './input-file.js'
import { clientCommand, wholeNumber } from './options.js'
import { commandGroup, rest } from './rest.js'
import { confirmEveryVersion, ONLY_REPORT } from './rule.js'

type Uses = z.output<typeof whoUsesShape>

interface WhoUsesFlags extends ClientFlags {
  format?: string
  limit: number
  exact?: boolean
  exitCode?: boolean
  block?: string
  unblock?: boolean
  onlyReport?: boolean
  yes?: boolean
}

interface SaveFlags extends ClientFlags {
  repository: string
  name: string
  project?: string
  as?: string
}

export function whoUsesCommand(terminal: Terminal, ended: (code: number) => void): Command {
  return clientCommand('who-uses', 'show where a version is stored, what needs or contains it, and who downloaded it')
    .argument('<what>', 'NAME, NAME@VERSIONS, or the id of an advisory')
    .option('--format <format>', 'only packages of this format')
    .option('--exact', 'the name is meant as it is written, so similar names do not prevent an all-clear')
    .option('--limit <count>', 'longest list', wholeNumber(1, 10_000), 1000)
    .addOption(
      new Option('--exit-code', 'end with 8 if a use is found, and with 9 if that is not known').conflicts([
        'block',
        'unblock',
      ]),
    )
    .addOption(
      new Option('--block <reason>', 'block it in every repository of its format, also in later ones').conflicts(
        'unblock',
      ),
    )
    .option('--only-report', `with --block: ${ONLY_REPORT}`)
    .option('--yes', 'do not ask before every version of a name is blocked')
    .option('--unblock', 'remove such a block')
    .action(async (q: string, flags: WhoUsesFlags) => {
      // Loaded only here, so that other commands start quickly.
      const { whoUsesShape: shape, blockedShape: replyShape } = await import('../../protocol/rest/shapes/who-uses.js')
      const client = await connect(flags, terminal)
      const query = {
        q,
        limit: flags.limit,
        format: flags.format || undefined,
        exact: flags.exact ? ('true' as const) : undefined,
      }
      const found = await client.call('GET /who-uses', { query })
      // A primary of the previous version sends only the former names.
      const builds = listOf(found.builds).map((build) => ({ ...build, inputs: build.inputs ?? build.took }))
      const uses = shape.decode({ ...found, builds })
      if (flags.exitCode) ended(OUTCOME_EXIT[uses.outcome])
      if (flags.block === undefined && !flags.unblock) return print(terminal, flags, uses, () => usesText(uses))
      const format = uses.advisories.length > 0 ? flags.format : onlyFormat(uses)
      const [verb, done] = flags.unblock ? (['unblock', 'Unblocked'] as const) : (['block', 'Blocked'] as const)
      const body = { q, format, reason: flags.block, ...(flags.onlyReport && { only_reports: true }) }
      const { block_reach: reach } = uses
      if (reach && !flags.unblock && !flags.yes && !flags.onlyReport)
        await confirmEveryVersion(
          reach.every_version_of,
          [...reach.repositories, 'later repositories'].join(', '),
          terminal,
        )
      const changed = replyShape.decode(await client.call(`POST /who-uses/${verb}`, { body }))
      print(terminal, flags, changed, () =>
        flags.onlyReport ? `Rule ${changed.rule} only reports ${q}` : changeText(`${done} ${q}`, changed),
      )
    })
}

function changeText(done: string, reply: z.output<typeof blockedShape>): string {
  const { repositories, blocked_images: blocked = [], unblocked_images: unblocked = reply.released_images } = reply
  return [
    `${done} in ${repositories.join(', ') || 'no repository'}`,
    ...(reply.rule === undefined
      ? []
      : [`The rule ${reply.rule} of the registry also applies to repositories that are made later`]),
    ...(unblocked ?? []).map((digest) => `Unblocked ${digest}`),
    ...blocked.map((digest) => `${unblocked ? 'Another block still refuses' : 'The block covers'} ${digest}`),
    ...(reply.unseen_images ?? []).map(
      (digest) =>
        `No repository stores ${digest}. If it is an index, its platforms stay available by their own digests`,
    ),
  ].join('\n')
}

function onlyFormat({ formats }: Uses): string | undefined {
  if (formats.length === 1) return formats[0]
  throw usageError(`Name its format with --format${formats.length > 0 ? `: ${formats.join(' or ')}` : ''}`)
}

function usesText(uses: Uses): string {
  const label = (one: { package: string; version: string; is_certain?: boolean }) =>
    `${one.package}@${one.version}${one.is_certain === false ? ' (perhaps)' : ''}`
  const tagged = (one: { package: string; tags: string[]; more_tags: number }) =>
    one.tags.length > 0
      ? `${one.package}:${one.tags.join(',')}${one.more_tags > 0 ? ` and ${one.more_tags} more` : ''}`
      : undefined
  const list = <T>(head: string[], items: readonly T[], cells: (item: T) => unknown[]) =>
    items.length > 0 ? table(head, items.map(cells)) : []
  const lists = [
    list(['VERSION', 'REPOSITORY', 'NOW', 'DOWNLOADS', 'SINCE', 'CACHED AT'], uses.held, (one) => [
      tagged(one) ?? label(one),
      one.repository,
      one.refusal ? REFUSAL_WORDS[one.refusal.rule] : 'served',
      one.downloads,
      one.downloaded_since ?? '',
      one.nodes?.join(' ') ?? 'not asked',
    ]),
    list(['IMAGE', 'REPOSITORY', 'CONTAINS', 'FOUND IN'], uses.images, (one) => [
      `${tagged(one) ?? `${one.package}@${one.version}`}${one.platform === null ? '' : ` (${one.platform})`}`,
      ...[one.repository, label({ ...one.contains, is_certain: one.is_certain }), one.path],
    ]),
    list(['PACKAGE', 'REPOSITORY', 'CONTAINS', 'FOUND IN'], uses.containing_packages, (one) => [
      ...[labelOf(one), one.repository],
      ...[label({ ...one.contains, is_certain: one.is_certain }), one.path],
    ]),
    list(['DEPENDENT', 'REPOSITORY', 'NEEDS'], uses.dependents, (one) => [
      label(one),
      one.repository,
      `${one.needs} ${one.range}`,
    ]),
    list(['INDIRECT DEPENDENT', 'REPOSITORY', 'THROUGH'], uses.indirect_dependents, (one) => [
      label(one),
      one.repository,
      [...one.through.map(label), one.needs].join(' > '),
    ]),
    list(['BUILD', 'NAME', 'NUMBER', 'STARTED', 'INPUTS', 'OUTPUTS'], uses.builds, (one) => [
      ...[one.id, one.name, one.number, one.started_at],
      ...[one.inputs.map(label).join(' '), outputsText(one.outputs, one.output_versions)],
    ]),
    list(['LOCK FILE', 'NAMES', 'OWNER', 'PROJECT'], uses.lock_files, (one) => [
      one.name,
      label(one.names),
      one.owner,
      one.project ?? '',
    ]),
    list(['DOWNLOADED BY', 'ADDRESS', 'VERSION', 'TIMES', 'LAST'], uses.downloaders ?? [], (one) => [
      ...[one.user ?? 'no log-in', one.address, label(one)],
      ...[one.count, one.downloaded_at],
    ]),
  ].flat()
  const notes = [
    ...uses.advisories.map(({ id, severity, summary }) => `${id} (${severity}): ${summary}`),
    uses.outcome === 'clean' && 'Nothing that you may see has, needs or contains it.',
    uses.outcome === 'unknown' && lists.length === 0 && 'No use was found, but it is not known whether there is one.',
    ...uses.gaps.map(({ reason }) => `Gap: ${reason}.`),
    uses.projects.length > 0 && `Projects: ${uses.projects.join(', ')}.`,
    uses.blocked_in.length > 0 && `Blocked in ${uses.blocked_in.join(', ')}.`,
    uses.name_blocked_in.length > 0 && `All its versions are blocked in ${uses.name_blocked_in.join(', ')}.`,
    uses.partly_blocked_in.length > 0 && `Only partly blocked in ${uses.partly_blocked_in.join(', ')}.`,
    uses.blocked_earlier.length > 0 && `The tag has moved. Its block still refuses ${uses.blocked_earlier.join(', ')}.`,
    uses.unread_images > 0 && `Images whose contents are not known: ${uses.unread_images}.`,
    uses.silent_nodes > 0 && `Nodes that did not answer: ${uses.silent_nodes}.`,
    uses.has_more && 'A list was cut; see --limit.',
    !uses.is_complete && uses.gaps.length === 0 && 'The newest versions are still being read; ask again soon.',
  ].filter(Boolean)
  const similar = list(['SIMILAR NAME', 'FORMAT', 'WHERE'], uses.similar, (one) => [
    one.q,
    one.format,
    placesInWords(one),
  ])
  // Somebody who has found the package needs no other names in front of the answer.
  const tables = uses.outcome === 'found' ? [...lists, similar] : [similar, ...lists]
  return [...tables.flat(), ...(notes.length > 0 ? [notes.join('\n')] : [])].join('\n\n')
}

export function lockFileCommand(terminal: Terminal): Command {
  return commandGroup('lock-file', 'save lock files, so that `cairn who-uses` finds them', terminal, [
    clientCommand('save', 'save the versions that a lock file names, in place of your file of that name')
      .argument('<file>')
      .requiredOption('--repository <key>', 'repository that the lock file is installed from')
      .requiredOption('--name <name>', 'what people call it, such as shop/web')
      .option('--project <key>', 'its members see the file, and are warned of bad versions in it')
      .option('--as <name>', 'kind of lock file, if its own name does not tell')
      .action((file: string, flags: SaveFlags) => save(file, flags, terminal)),
    rest('list', 'GET /lock-files', {
      summary: 'list your lock files and those of your projects',
      columns: {
        ID: 'id',
        NAME: 'name',
        REPOSITORY: 'repository',
        OWNER: 'owner',
        PROJECT: 'project',
        SAVED: 'saved_at',
      },
    }),
    rest('remove <id>', 'DELETE /lock-files/{id}', { summary: 'remove a saved lock file' }),
  ])
}

async function save(file: string, flags: SaveFlags, terminal: Terminal): Promise<void> {
  const { repository, name, project, as = basename(file) } = flags
  const client = await connect(flags, terminal)
  const saved = await client.call('POST /repositories/{key}/lock-files', {
    key: repository,
    query: { name, file: as, project: project || undefined },
    content: await readTextFile(file, terminal),
    deadlineMs: null,
  })
  const left =
    saved.unchecked === 0 ? '' : ` Entries without a version, and included files, were left out: ${saved.unchecked}.`
  print(terminal, flags, saved, () => `Saved ${name} with ${counted(saved.versions, 'version')}.${left}`)
}
