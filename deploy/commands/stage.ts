/** `cairn stage …`: manages the stages that releases move through. */
import type { Command } from 'commander'
import { stageResource } from '../../protocol/rest/resources/stage.js'
import { listOf } from '../client.js'
import type { ReplyOf } from '../routes.js'
import type { Terminal } from '../terminal.js'
import { operation } from './operation.js'
import { commandGroup } from './rest.js'

export function stageCommand(terminal: Terminal): Command {
  const summary = 'manage the stages that releases move through, such as dev, staging and production'
  return commandGroup('stage', summary, terminal, [
    operation(stageResource, 'create', 'create <name> [repositories...]', { says }),
    operation(stageResource, 'list', 'list'),
    operation(stageResource, 'update', 'update <name>', { says }),
    operation(stageResource, 'delete', 'remove <name>'),
  ])
}

function says({ name, repositories, gaps }: ReplyOf<'GET /stages/{name}'>): string {
  const keys = listOf(repositories).map(({ key }) => key)
  const notes = listOf(gaps).map((gap) => `Gap: ${gap}`)
  return [`${name} has ${keys.join(', ')}`, ...notes].join('\n')
}
