/** Sums up a flat page behind the door (protocol/runtime/reading): the names of its files, normalised, each after a line break. */
import { reader } from '../../protocol/runtime/reading/reader.js'
import { normalName } from './name.js'
import { distributionsOn } from './upstream-page.js'

export const readFlatPage = reader({
  module: new URL('./flat-page.reader.js', import.meta.url),
  what: "The upstream's page",
  mostBytes: 64 * 1024 * 1024,
  inPlaceBytes: 256 * 1024,
  read: (bytes: Buffer, url: string) =>
    distributionsOn(bytes, new URL(url))
      .map((file) => `\n${normalName(file)}`)
      .join(''),
})
