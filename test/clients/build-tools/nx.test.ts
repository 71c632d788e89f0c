/** The real Nx runs tasks with the lines of admin/manual/build-caches/nx.md. */
import { join } from 'node:path'
import { installed } from '../client.js'
import { type CachingTool, ofParts, PARTS } from './machines.js'
import { describeBuildTool } from './story.js'

const NX = installed('nx', '../task-runners/node_modules/nx/dist/bin/nx.js')

const nx: CachingTool = {
  page: 'nx',
  programs: [NX],
  project: (text) => ({
    'package.json': JSON.stringify({ name: 'app' }),
    'nx.json': JSON.stringify({ analytics: false }),
    ...ofParts(text, (name, said) => {
      const command = `mkdir ${name}/dist && echo ${said} > ${name}/dist/text`
      const build = { cache: true, inputs: ['{projectRoot}/project.json'], outputs: ['{projectRoot}/dist'], command }
      return { [`${name}/project.json`]: JSON.stringify({ name, targets: { build } }) }
    }),
  }),
  outputs: PARTS.map((part) => `${part}/dist/text`),
  hits: (output) => output.match(/\[remote cache\]/g)?.length ?? 0,
  complaint: /Failed to|Misconfigured/,
  prepare: async () => ({
    NX_NO_CLOUD: 'true',
    NX_DAEMON: 'false',
    NX_ISOLATE_PLUGINS: 'false',
    // Nx looks for itself in the project, where an installation would have put it.
    NODE_PATH: join(NX.command?.[1] ?? '', '../../../..'),
  }),
}

describeBuildTool('Nx', nx)
