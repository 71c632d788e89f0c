/**
 * The order of search results. A continuation token is the place of the last result in that order, so any machine can go on from it, and
 * uploads between two pages shift nothing.
 */
import { z } from 'zod'
import type { Format } from '../../../format/format.js'
import { byBytes } from '../../../runtime/byte-order.js'
import { RegistryError } from '../../../runtime/errors.js'
import { notOffered } from '../call.js'
import type { NexusAsset } from './assets.js'

/** A text in a token or an id. Stores accept no NUL. */
export const tokenText = z.string().regex(/^[^\0]*$/)
export const assetPlace = z.tuple([tokenText, tokenText, tokenText, tokenText, tokenText, tokenText])
export type AssetPlace = [key: string, path: string, version: string, group: string, name: string, format: string]
export type PlaceOrder = (a: AssetPlace, b: AssetPlace) => number

export function placeOfAsset({ repository: { record }, file, version, group, name }: NexusAsset): AssetPlace {
  return [record.key, file.path, version, group, name, record.format]
}

/** The order in which assets are read. */
export const asStored: PlaceOrder = ([keyA, pathA, versionA], [keyB, pathB, versionB]) =>
  byBytes(keyA, keyB) || byBytes(pathA, pathB) || byBytes(versionA, versionB)

/** undefined: the query asks for no order. Throws `invalid`. */
export function orderIn(query: URLSearchParams, formats: readonly Format[]): PlaceOrder | undefined {
  const sort = query.get('sort')
  if (!sort) return undefined
  const direction = query.get('direction')?.toLowerCase() || (sort === 'version' ? 'desc' : 'asc')
  if (direction !== 'asc' && direction !== 'desc') throw new RegistryError('invalid', '"direction" must be asc or desc')
  const naturally = new Intl.Collator('en', { numeric: true }).compare
  const byKey: PlaceOrder = ([a], [b]) => byBytes(a, b)
  const byGroup: PlaceOrder = ([, , , a], [, , , b]) => byBytes(a, b)
  const byName: PlaceOrder = ([, , , , a], [, , , , b]) => byBytes(a, b)
  // Plain files have no versions, so the numbers in their names decide.
  const byVersion: PlaceOrder = ([, , a, , nameA, format], [, , b, , nameB, other]) => {
    const { grammar } = formats.find(({ name }) => name === format) ?? {}
    return byBytes(format, other) || (grammar?.compare?.(a, b) ?? naturally(a, b)) || naturally(nameA, nameB)
  }
  const orders = new Map([
    ['repository', [byKey]],
    ['group', [byGroup, byName, byVersion]],
    ['name', [byName, byVersion]],
    ['version', [byVersion]],
  ]).get(sort)
  if (!orders) throw notOffered(`sorting by "${sort}"`, 'Sort by group, name, version or repository')
  // The shorter path puts a version's main file before its sources and signatures.
  const byLength: PlaceOrder = ([, a], [, b]) => a.length - b.length
  const sign = direction === 'asc' ? 1 : -1
  return (a, b) => sign * orders.reduce((found, order) => found || order(a, b), 0) || byLength(a, b) || asStored(a, b)
}
