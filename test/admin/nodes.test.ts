/** The list of nodes, with replies of REST that a real fleet would take minutes to produce. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { Forms } from '../../admin/form.js'
import { html } from '../../admin/html.js'
import { nodePages } from '../../admin/pages/nodes/nodes.js'
import type { PageContext } from '../../admin/pages/page.js'
import { over } from '../access/over.js'

function node(name: string, status: string, lag: number | null): object {
  const unknown = ['last_heartbeat', 'cache_used_bytes', 'version', 'alarm', 'site', 'region', 'replaced_by', 'url']
  const known = { id: name, name, status, lag, repositories: [], cannot_enforce: [] }
  return { ...Object.fromEntries(unknown.map((field) => [field, null])), ...known }
}

async function shown(items: object[]): Promise<string> {
  const visitor = { principal: { name: 'ida', user: undefined, token: undefined }, session: undefined }
  const rest = { get: async () => ({ items, next: null }) }
  const forms = new Forms('/admin/nodes', visitor, undefined)
  const context = over({
    rest,
    forms,
    query: new URLSearchParams(),
    path: '/admin/nodes',
    nowMs: 0,
    administers: false,
  })
  const view = await nodePages[0]?.show(context as PageContext)
  assert.ok(view && 'content' in view)
  return html`${view.content}`.text.replace(/<[^>]+>/g, ' ').replace(/\s+/g, ' ')
}

describe('the list of nodes', () => {
  it('begins with the nodes that are behind or offline, the farthest behind first', async () => {
    const nodes = [node('attic', 'online', 0), node('barn', 'online', 1), node('cellar', 'offline', 9)]
    const text = await shown([...nodes, node('gone', 'revoked', 50)])
    assert.match(text, /^ cellar is offline and 9 changes behind barn is 1 change behind Name, /)
    assert.match(text, /cellar offline.*barn online.*attic online/)
  })

  it('says in one sentence that all joined nodes are up to date', async () => {
    const nodes = [node('attic', 'online', 0), node('barn', 'online', 0), node('new', 'pending', null)]
    assert.match(await shown(nodes), /^ All 2 nodes are online and up to date\./)
  })
})
