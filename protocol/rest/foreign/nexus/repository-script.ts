/**
 * Before nexus3-cli lists, uploads or downloads, it asks for the repository's kind by running a Groovy script of its own. Cairn runs no
 * script, but gives this one's answer. The client needs the attributes to be present, and does not act on them.
 */
import { readAll } from '../../../http/body.js'
import { json, type Reply } from '../../../http/reply.js'
import type { ForeignCall } from '../call.js'
import { nexusFormat } from './naming.js'

const TYPES = { local: 'hosted', remote: 'proxy', virtual: 'group' }

export async function describeRepository({ request, scan, base }: ForeignCall): Promise<Reply> {
  const { name, record, format } = scan.named((await readAll(request, 1024)).toString())
  const attributes = {
    storage: { blobStoreName: 'default', writePolicy: record.redeploy ? 'ALLOW' : 'ALLOW_ONCE' },
    maven: { layoutPolicy: 'STRICT', versionPolicy: 'MIXED' },
    yum: { repodataDepth: 0 },
    // Not every reader may know the members or the upstream.
    group: { memberNames: [] },
    proxy: { remoteUrl: `${base}/repository/${record.key}`, contentMaxAge: -1, metadataMaxAge: -1 },
    httpclient: { connection: { autoBlock: false } },
    negativeCache: { enabled: false, timeToLive: 0 },
  }
  // The client crashes instead of uploading to a group.
  const type = TYPES[record.publishTo === undefined ? record.type : 'local']
  const result = { repositoryName: name, recipeName: `${nexusFormat(format)}-${type}`, attributes }
  return json({ name: 'nexus3-cli-repository-get', result: JSON.stringify(result) })
}
