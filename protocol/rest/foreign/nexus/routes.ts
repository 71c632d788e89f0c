/** The calls below /service/rest that Cairn answers, and its own ways for the others. */
import { empty, text } from '../../../http/reply.js'
import { type ForeignProduct, OWN_SEARCH } from '../call.js'
import { describeRepository } from './repository-script.js'
import { download, list, readById, search } from './search.js'

export const nexus: ForeignProduct = {
  name: 'Nexus',
  // Of Nexus 2, only the searches belong here. Its other paths lead to repositories.
  root: /^(\/nexus)?\/service\/(?:rest(?:\/v1|\/beta)?(?=\/)|local(?=\/(?:artifact|lucene)\/))/,
  routes: [
    { method: 'GET', path: /^\/status$/, handle: () => empty(200) },
    { method: 'GET', path: /^\/search$/, handle: (call) => search(call, 'components') },
    { method: 'GET', path: /^\/search\/assets$/, handle: (call) => search(call, 'assets') },
    { method: 'GET', path: /^\/search\/assets\/download$/, handle: download },
    { method: 'GET', path: /^\/components$/, handle: (call) => list(call, 'components') },
    { method: 'GET', path: /^\/assets$/, handle: (call) => list(call, 'assets') },
    { method: 'GET', path: /^\/components\/(.+)$/, handle: (call) => readById(call, 'components') },
    { method: 'GET', path: /^\/assets\/(.+)$/, handle: (call) => readById(call, 'assets') },
    // nexus3-cli would upload its three scripts before each command if it did not find them.
    { method: 'GET', path: /^\/script\/nexus3-cli-repository-(?:get|create|delete)$/, handle: () => empty(200) },
    { method: 'POST', path: /^\/script\/nexus3-cli-repository-get\/run$/, handle: describeRepository },
  ],
  instead: [
    [/^\/(?:components|assets)\b/, 'Remove a version with "cairn remove KEY/PATH", or old ones with "cairn retention"'],
    [/^\/(?:search|artifact|lucene)\b/, OWN_SEARCH],
    [/^\/(?:repositor|script\/nexus3-cli-repository)/, 'Use "cairn repo" or /api/v1/repositories'],
    [/^\/(?:cleanup|script\/nexus3-cli-cleanup)/, 'Use "cairn retention"'],
    [/^\/security\b/, 'Use "cairn user", "cairn group", "cairn grant" and "cairn token"'],
    [/^\/(?:staging|tags)\b/, 'Move versions between repositories with "cairn release promote"'],
    [/^\/tasks\b/, 'Use "cairn job"'],
    [/^\/status\b/, 'Use GET /ready or "cairn doctor"'],
  ],
  // nexus3-cli takes any JSON for a page of results, but shows a text.
  error: (sentence, status) => text(sentence, status),
}
