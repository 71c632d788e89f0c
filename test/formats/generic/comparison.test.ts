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
    // S3 reads a plus in a path as a space.
    site.answer('/tool+1.0.tar.gz', tagged(Buffer.from('one')))
    site.answer('/tool%2B1.0.tar.gz', tagged(Buffer.from('plus')))
    return site
  },
  steps: [
    {
      title: 'a name with a space',
      run: async (machine) => void (await machine.run(CURL, ['-fsSo', 'tool', `${machine.url}tool%201.0.tar.gz`])),
      files: ['tool'],
    },
    {
      title: 'a name with a plus, at a server that reads it as S3 does',
      run: async (machine) => void (await machine.run(CURL, ['-fsSo', 'tool', `${machine.url}tool%2B1.0.tar.gz`])),
      files: ['tool'],
    },
  ],
})
