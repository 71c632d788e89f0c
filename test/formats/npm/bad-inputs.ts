/** test/bad-inputs/packages.test.ts sends many more, with npm as its example for every kind of bad package. */
import { NO_DOCUMENTS, shown, type Table } from '../../bad-inputs/rows.js'

export const npmRows: Table = {
  sentence: (body) => (JSON.parse(body) as { error?: string }).error,
  rows: () =>
    NO_DOCUMENTS.map((body) => ({
      what: `the document ${shown(body)}`,
      send: (name) => ({ method: 'PUT', path: `/repository/bad-npm/${name}`, body }),
    })),
  queries: ['/repository/bad-npm/-/v1/search?text=*'],
}
