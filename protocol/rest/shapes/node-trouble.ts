/** Says in words why a node needs attention, for every list that shows nodes or sites. */
import type { z } from 'zod'
import type { nodeShape } from './nodes.js'

/** Returns what follows the node's name in a sentence, such as 'is offline'. It is empty for a node that needs no attention. */
export function troubleOf(node: z.input<typeof nodeShape>): string {
  const { status, replaced_by: successor, lag, is_loading, alarm, cannot_enforce: rules = [], sync_warning } = node
  if ((status !== 'online' && status !== 'offline') || successor !== null) return ''
  const states = [
    status === 'offline' && 'offline',
    lag && `${lag} ${lag === 1 ? 'change' : 'changes'} behind`,
    is_loading && 'still loading its records',
  ].filter(Boolean)
  return [
    states.length > 0 && `is ${states.join(' and ')}`,
    rules.length > 0 && `needs an upgrade to enforce ${rules.join('; ')}`,
    sync_warning && 'has too small a cache for its sync policies',
    alarm && `reports: ${alarm}`,
  ]
    .filter(Boolean)
    .join(', and ')
}
