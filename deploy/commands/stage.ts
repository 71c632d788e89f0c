/** `cairn stage …`: manages the stages that releases move through. */
import type { Command } from 'commander'
import { BLOCKING_SEVERITIES } from '../../protocol/advisories/records.js'
import { records } from '../client.js'
import type { Fields, Terminal } from '../terminal.js'
import { wholeNumber } from './options.js'
import { commandGroup, type Options, rest } from './rest.js'

const listOf = (text: string) => text.split(',').filter((one) => one !== '')

const SETTINGS: Options = {
  '--after <stage>':
    'the stage that releases come from; formats that only it has get a repository with the same settings',
  '--provenance': 'every version needs verified provenance',
  '--advisories-from <severity>': {
    about: 'no advisory of this severity or a higher one may affect a version, or a package in an image',
    choices: BLOCKING_SEVERITIES,
  },
  '--validators <plugins>': { about: 'plugins that must let every version pass, separated by commas', parse: listOf },
  '--approvals <count>': {
    about: 'people who must approve, not counting the creator of the release',
    parse: wholeNumber(0, 20),
  },
  '--approvers <group>': 'the group that approves; default: people who may publish in the stage',
}

const none = () => null

export function stageCommand(terminal: Terminal): Command {
  const says = (stage: Fields) => `${stage.name} has ${keysOf(stage)}`
  return commandGroup(
    'stage',
    'manage the stages that releases move through, such as dev, staging and production',
    terminal,
    [
      rest('create <name> [repositories...]', 'POST /stages', {
        summary: 'create a stage',
        arguments: { repositories: 'local repositories, one for each format' },
        options: SETTINGS,
        says,
      }),
      rest('list', 'GET /stages', {
        summary: 'list stages, each with the release that was promoted to it last',
        columns: { STAGE: 'name', AFTER: 'after', RELEASE: 'release', REPOSITORIES: keysOf, CONDITIONS: conditionsOf },
      }),
      rest('update <name>', 'PATCH /stages/{name}', {
        summary: 'change a stage',
        options: {
          '--repositories <keys>': { about: 'all its repositories, separated by commas', parse: listOf },
          ...SETTINGS,
          '--no-after': { about: 'make it a first stage', value: none },
          '--no-provenance': 'do not ask for provenance',
          '--no-advisories-from': { about: 'do not look at advisories', value: none },
          '--no-validators': { about: 'ask no validator', value: () => [] },
          '--no-approvers': { about: 'everybody who may publish in the stage can approve', value: none },
        },
        says,
      }),
      rest('remove <name>', 'DELETE /stages/{name}', { summary: 'remove a stage; its repositories stay' }),
    ],
  )
}

function keysOf({ repositories }: Fields): string {
  return records(repositories)
    .map(({ key }) => key)
    .join(', ')
}

function conditionsOf({ provenance, advisories_from, validators, approvals, approvers }: Fields): string {
  const conditions = [
    provenance && 'provenance',
    advisories_from && `no advisory from ${advisories_from}`,
    ...(Array.isArray(validators) ? validators : []),
    approvals && `approvals: ${approvals}${approvers ? ` by ${approvers}` : ''}`,
  ]
  return conditions.filter(Boolean).join(', ') || '-'
}
