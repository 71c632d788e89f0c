/** `cairn stage …`: manages the stages that releases move through. */
import type { Command } from 'commander'
import { stageResource } from '../../protocol/rest/resources/stage.js'
import { records } from '../client.js'
import type { Fields, Terminal } from '../terminal.js'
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

function says({ name, repositories, gaps }: Fields): string {
  const keys = records(repositories).map(({ key }) => key)
  const notes = Array.isArray(gaps) ? gaps.map((gap) => `Gap: ${gap}`) : []
  return [`${name} has ${keys.join(', ')}`, ...notes].join('\n')
}
