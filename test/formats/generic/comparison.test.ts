/** curl downloads from a web server. */
import { program } from '../../clients/client.js'
import { scriptedUpstream, tagged } from '../../support/upstream.js'
import { compare } from '../comparing/compare.js'

const CURL = program('curl')

compare({
  format: 'generic',
  title: 'curl downloads files with odd names',
  clients: [CURL],
  upstream: async () => {
    const site = await scriptedUpstream()
    site.answer('/tool%201.0.tar.gz', tagged(Buffer.from('one')))
    return site
  },
  steps: [
    {
      title: 'a name with a space',
      run: async (machine) => void (await machine.run(CURL, ['-fsSo', 'tool', `${machine.url}tool%201.0.tar.gz`])),
      files: ['tool'],
    },
  ],
})
