import type { Row, Table } from '../../bad-inputs/rows.js'
import { commitBody } from '../../support/hub.js'

const posting = (what: string, path: string, body: () => string): Row => ({
  what,
  send: () => ({ method: 'POST', path: `/repository/bad-huggingface/${path}`, body: Buffer.from(body()) }),
})
const committing = (what: string, body: () => string): Row => posting(what, 'api/models/acme/any/commit/main', body)

export const huggingfaceRows: Table = {
  sentence: (body) => JSON.parse(body).error,
  rows: () => [
    ...['../a', '/a', 'a//b', 'a\\b', 'a\0', '.git/config', 'n'.repeat(256)].map((path) =>
      committing(`a model's file at ${JSON.stringify(path.slice(0, 20))}`, () => commitBody({ [path]: 'a' })),
    ),
    committing('a commit without a header', () => ''),
    committing('half of a commit', () => commitBody({ a: 'a' }).slice(0, -9)),
    committing('a commit with damaged base64', () => commitBody({ a: 'a' }).replace('YQ==', 'Y*==')),
    committing('a commit with a line of 5 MiB', () => ' '.repeat(5 * 1024 * 1024)),
    committing('a commit of a large file that was not uploaded', () => commitBody({ a: Buffer.from('a') })),
    posting('a commit to a commit', `api/models/acme/any/commit/${'a'.repeat(40)}`, () => commitBody({ a: 'a' })),
    posting('a model with three names', 'api/repos/create', () => '{"name":"a/b/c"}'),
    posting('a private model in a public repository', 'api/repos/create', () => '{"name":"a","private":true}'),
    posting('a file that no client could download', 'acme/any.git/info/lfs/objects/batch', () =>
      JSON.stringify({ operation: 'upload', objects: [{ oid: 'a'.repeat(64), size: 51e9 }] }),
    ),
  ],
  queries: ['/repository/bad-huggingface/api/models?search=*'],
}
