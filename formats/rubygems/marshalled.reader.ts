/** Reads the packed lists and specifications of an upstream behind the door (protocol/runtime/reading). */
import { gunzipSync, inflateSync } from 'node:zlib'
import { reader } from '../../protocol/runtime/reading/reader.js'
import { isName, versionKey } from './name.js'
import { readNeeds, readSpecs } from './read-specs.js'
import { unreadable } from './unmarshal.js'

const KEY = /^\d[\w.-]{0,199}$/

/** The versions of each gem, as records write them. */
export const readPackedSpecs = reader({
  module: new URL('./marshalled.reader.js', import.meta.url),
  what: "The upstream's list of gems",
  mostBytes: 4 * 1024 * 1024,
  inPlaceBytes: 1024,
  read: (bytes: Buffer, _: undefined) => {
    const gems = new Map<string, string[]>()
    for (const gem of readSpecs(unpacked(gunzipSync, bytes, 16 * 1024 * 1024))) {
      if (!isName(gem.name) || !KEY.test(versionKey(gem))) continue
      if (!gems.has(gem.name)) gems.set(gem.name, [])
      gems.get(gem.name)?.push(versionKey(gem))
    }
    return gems
  },
})

export const readPackedNeeds = reader({
  module: new URL('./marshalled.reader.js', import.meta.url),
  what: "The upstream's specification",
  mostBytes: 256 * 1024,
  inPlaceBytes: 2048,
  read: (bytes: Buffer, _: undefined) => readNeeds(unpacked(inflateSync, bytes, 512 * 1024)),
})

function unpacked(unpack: typeof gunzipSync, bytes: Buffer, maxOutputLength: number): Buffer {
  try {
    return unpack(bytes, { maxOutputLength })
  } catch {
    throw unreadable()
  }
}
