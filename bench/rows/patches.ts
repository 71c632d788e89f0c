/** What patches save and what they cost, between a real primary and real nodes. The README describes the inputs and the method. */
import type { Bench } from '../bench.js'
import { imageBytes, packageBytes } from '../patches/bytes.js'
import { layerMemory } from '../patches/memory.js'
import { runParts } from '../patches/setup.js'
import { fastLineTimes, thinLineTimes, unrelatedTimes } from '../patches/times.js'

export const patchBytes: Bench = {
  name: 'patch-bytes',
  title: 'bytes over a thin line for nightly builds of an image, and for ten series of public packages',
  run: (context) => runParts(context, { image: imageBytes, packages: packageBytes }),
}

export const patchTimes: Bench = {
  name: 'patch-times',
  title: 'pulling an image with and without patches: over a thin line, over a fast one, and where no base helps',
  run: (context) => runParts(context, { thin: thinLineTimes, fast: fastLineTimes, unrelated: unrelatedTimes }),
}

export const patchMemory: Bench = {
  name: 'patch-memory',
  title: 'peak memory of the primary and of a node while a large layer crosses as a patch',
  run: (context) => runParts(context, { layer: layerMemory }),
}
