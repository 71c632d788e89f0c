/** The blocks of code on the pages about installing, which tests paste as they stand. test/deploy/pasted.test.ts finds those that none does. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'

const PAGES = [
  'first-steps/install',
  'operating/compose',
  'operating/kubernetes',
  'operating/kubernetes-volumes',
  'nodes/new-office',
  'nodes/one-name',
  'nodes/certificates',
  'clients/generic-new-machine',
]
const HEADING_OR_BLOCK = /^#+ (.+)$|^ *```(\w*)\n([\s\S]*?)^ *```/gm

/** A block is named by its page, its heading and its number below that heading: 'install: Docker 2'. Examples of output are left out. */
export function manualBlocks(): Map<string, string> {
  const blocks = new Map<string, string>()
  for (const page of PAGES) {
    const text = readFileSync(join(packageRoot(), 'admin', 'manual', `${page}.md`), 'utf8')
    let section = { heading: '', count: 0 }
    for (const [, heading, language, code = ''] of text.matchAll(HEADING_OR_BLOCK))
      if (heading) section = { heading, count: 0 }
      else if (language !== 'text') blocks.set(`${page.split('/')[1]}: ${section.heading} ${++section.count}`, code)
  }
  return blocks
}

export function manualBlock(name: string): string {
  return manualBlocks().get(name) ?? assert.fail(`The manual has no block "${name}"`)
}
