/** The calls below /artifactory/api that Cairn answers, and its own ways for the others. */
import { json, text } from '../../../http/reply.js'
import { type ForeignProduct, OWN_SEARCH } from '../call.js'
import { describeBuild } from './builds.js'
import { searchByChecksum } from './checksums.js'
import { copyItem, moveItem } from './copy-move.js'
import { findItems } from './find-items.js'
import { promoteBuild } from './promote-build.js'
import { deleteProperties, setProperties, updateProperties } from './property-changes.js'
import { describeRepository } from './repository.js'
import { readStorage } from './storage.js'

const STORAGE = /^\/storage\/(.+)$/s

export const artifactory: ForeignProduct = {
  name: 'Artifactory',
  root: /^(\/artifactory)\/\/?api(?=\/)/,
  routes: [
    { method: 'GET', path: /^\/system\/ping$/, handle: () => text('OK') },
    { method: 'POST', path: /^\/search\/aql$/, handle: findItems },
    { method: 'GET', path: /^\/search\/checksum$/, handle: searchByChecksum },
    { method: 'GET', path: STORAGE, handle: readStorage },
    { method: 'PUT', path: STORAGE, writes: true, handle: setProperties },
    { method: 'DELETE', path: STORAGE, writes: true, handle: deleteProperties },
    { method: 'PATCH', path: /^\/metadata\/(.+)$/s, writes: true, handle: updateProperties },
    { method: 'GET', path: /^\/repositories\/([^/]+)$/, handle: describeRepository },
    { method: 'POST', path: /^\/copy\/(.+)$/s, writes: true, handle: copyItem },
    { method: 'POST', path: /^\/move\/(.+)$/s, writes: true, handle: moveItem },
    { method: 'GET', path: /^\/build\/([^/]+\/.+)$/s, handle: describeBuild },
    { method: 'POST', path: /^\/build\/promote\/([^/]+\/.+)$/s, writes: true, handle: promoteBuild },
  ],
  instead: [
    [/^\/(?:docker|release|distribute)\b/, 'Move versions between repositories with "cairn release promote"'],
    [
      /^\/(?:build|search\/buildArtifacts)/,
      'Use "cairn build", or find the files of a build by AQL, as "jf rt search --build NAME/NUMBER" does',
    ],
    [/^\/(?:search|versions)\b/, OWN_SEARCH],
    [/^\/checksum\b/, 'Every file has its SHA-256 already, which GET /artifactory/api/storage/KEY/PATH shows'],
    [/^\/(?:v2\/)?repositories\b/, 'Use "cairn repo" or /api/v1/repositories'],
    [
      /^\/security\/(?:encryptedPassword|token|apiKey)/,
      'Make a token with "cairn token create", and give it to jf with --access-token',
    ],
    [/^\/(?:v2\/)?security\b/, 'Use "cairn user", "cairn group" and "cairn grant"'],
    [/^\/(?:yum|deb)\b/, 'Cairn rebuilds indexes by itself after each upload'],
    [/^\/(?:archive|export)\b/, 'Use "cairn export"'],
  ],
  error: (message, status) => json({ errors: [{ status, message }] }, status),
}
