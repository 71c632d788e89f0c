/** `cairn upstream …`: shows whether the upstreams of remote repositories answer. */
import type { Command } from 'commander'
import { RegistryError } from '../../protocol/runtime/errors.js'
import { listOf } from '../client.js'
import type { Terminal } from '../terminal.js'
import { commandGroup, rest } from './rest.js'

export function upstreamCommand(terminal: Terminal): Command {
  return commandGroup('upstream', 'show the upstreams of remote repositories', terminal, [
    rest('list', 'GET /upstreams', {
      summary: 'list upstreams and their health since the start of the primary',
      fields: { limit: 1000 },
      options: { '--troubled': 'only those with a problem' },
      columns: {
        REPOSITORY: 'repository',
        URL: ({ hosts }) => listOf(hosts).map(({ url }) => url),
        STATE: ({ hosts }) => listOf(hosts).map(({ state }) => state),
        PROBLEM: ({ hosts }) => listOf(hosts).flatMap(({ problem }) => problem?.sentence ?? []),
      },
    }),
    rest('check <key>', 'POST /upstreams/{key}/check', {
      summary: 'find out whether an upstream can be used, with the credentials of the repository',
      arguments: { key: 'repository' },
      says: ({ status, is_usable, finding }, { key }) => {
        if (status === null || is_usable === false) return ''
        // Many usable upstreams have nothing at their own address.
        const told = is_usable && status !== 200 ? '' : ` ${status}`
        return `The upstream of ${key} answers${told}${finding ? `. ${finding}` : ''}`
      },
      after: ({ status, reason, is_usable, finding }, { key }) => {
        if (status === null) throw new RegistryError('unavailable', `The upstream of ${key} does not answer: ${reason}`)
        if (is_usable === false)
          throw new RegistryError('upstream', `The upstream of ${key} cannot be used: ${finding}`)
      },
    }),
  ])
}
