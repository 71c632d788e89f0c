/** What retention rules choose from among images, and what goes with a chosen one. */
import assert from 'node:assert/strict'
import { it } from 'node:test'
import { oci } from '../../../formats/oci.js'
import { needsOf } from '../../../protocol/registry/catalogue/reader.js'
import { retainable } from '../../../protocol/registry/retention/retention.js'
import { about, digestOf, Images, imageOf, indexOf } from './images.js'

it('images go with their platforms, signatures and layers, and keep what others need', async () => {
  const images = await Images.open()
  const [amd, arm] = [imageOf(['base', 'amd64']), imageOf(['arm64'])]
  await images.push('app', digestOf(amd), ['base', 'amd64'])
  await images.push('app', digestOf(arm), ['arm64'])
  const index = indexOf(amd, arm)
  await images.put('app', 'old', index)
  const signature = about(index, 'base')
  await images.put('app', digestOf(signature), signature)
  const current = await images.push('app', 'new', ['base', 'current'])

  const { fleet, record } = images
  const repository = fleet.primary.repository(record, fleet.gate.anonymous)
  assert.equal(await retainable(oci, repository, 'app/_blobs'), undefined)
  const found = await retainable(oci, repository, 'app')
  assert.deepEqual(
    found?.versions.map(({ record: { version }, tags }) => [version, ...tags]),
    [
      [digestOf(index), 'old'],
      [current, 'new'],
    ],
  )
  const [old] = found?.versions ?? []
  assert.ok(old)
  const needs = await Promise.all((await needsOf(old, repository)).map((path) => repository.file(path)))
  const needed = needs.flatMap((file) => (file ? [file.version] : []))
  assert.deepEqual(needed.sort(), [amd, arm, '{}', 'base', 'amd64', 'arm64'].map(digestOf).sort())
  const steps = await found?.removal(new Set([digestOf(index)]))
  const gone = [...(steps?.values() ?? [])].flat().map((step) => ('version' in step ? step.version : undefined))
  const expected = [index, amd, arm, signature, 'amd64', 'arm64'].map(digestOf)
  assert.deepEqual(gone.sort(), expected.sort())
})

it('retention removes a shared layer together with the last chosen image that uses it', async () => {
  const images = await Images.open()
  const platform = imageOf(['base', 'amd64'])
  const first = await images.push('app', 'first', ['base', 'tools', 'one'])
  const second = await images.push('app', 'second', ['tools', 'two'])
  await images.push('app', digestOf(platform), ['base', 'amd64'])
  const indexes = [indexOf(platform), indexOf(platform, platform)]
  for (const [i, index] of indexes.entries()) await images.put('app', `index-${i}`, index)

  const { fleet, record } = images
  const found = await retainable(oci, fleet.primary.repository(record, fleet.gate.anonymous), 'app')
  const [early = '', late = ''] = indexes.map(digestOf)
  const steps = await found?.removal(new Set([first, second, early, late]))
  const goneWith = (image: string) => new Set(steps?.get(image)?.map((step) => ('version' in step ? step.version : '')))
  assert.deepEqual(goneWith(first), new Set([first, digestOf('one')]))
  assert.deepEqual(goneWith(second), new Set([second, ...['tools', 'two'].map(digestOf)]))
  assert.deepEqual(goneWith(early), new Set([early]))
  assert.deepEqual(goneWith(late), new Set([late, ...[platform, '{}', 'base', 'amd64'].map(digestOf)]))
})
