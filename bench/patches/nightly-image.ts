/**
 * The two layers that a nightly build without a cache makes anew: Python dependencies as pip installs and compiles them, and a Go program.
 * Go's gzip compresses them at its default level, as in Docker. There is no base image, since unchanged layers never cross the line again.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runs } from '../projects/project.js'
import { emptied, filledOnce } from '../rig/inputs.js'
import { GZIP_SOURCE, serverSource } from './go-sources.js'
import { DJANGO, NUMPY, ONLY_WHEELS, packageFile } from './series.js'

/** Every third night, one of the dependencies is updated. They take turns. */
const UPDATE_EVERY = 3
const DEPENDENCIES = [NUMPY, DJANGO]
const LAYERS = { dependencies: install, program: compileServer }
const GO = { CGO_ENABLED: '0', GOPROXY: 'off', GOTOOLCHAIN: 'local' }

/** Returns the paths of the layers. Night 0 has the image that the office starts with, and the last night is 20. */
export async function nightlyLayers(inputs: string, night: number): Promise<string[]> {
  const folder = await filledOnce(join(inputs, 'nights', String(night)), async (cwd) => {
    const gzip = await filledOnce(join(inputs, 'gzip'), (empty) => compile(empty, GZIP_SOURCE))
    for (const [name, fill] of Object.entries(LAYERS)) {
      // Compiled files contain their paths, which are the same in every build of a container.
      const root = await emptied(join(inputs, 'root'))
      await fill(root, night, inputs)
      await runs('tar', ['-cf', `${name}.tgz`, '-I', join(gzip, 'main'), '--sort=name', '-C', root, '.'], { cwd })
    }
  })
  return Object.keys(LAYERS).map((name) => join(folder, `${name}.tgz`))
}

async function install(root: string, night: number, inputs: string): Promise<void> {
  const updates = Math.floor(night / UPDATE_EVERY)
  const wheels = await Promise.all(
    DEPENDENCIES.map((series, at) => packageFile(inputs, series, Math.ceil((updates - at) / DEPENDENCIES.length))),
  )
  const into = ['--no-index', '--ignore-installed', '--compile', '--prefix', join(root, 'usr/local')]
  // Either variable would keep the time of the installation out of the layer's .pyc files.
  const env = { SOURCE_DATE_EPOCH: undefined, PYTHONPYCACHEPREFIX: undefined }
  await runs('python3', ['-m', 'pip', 'install', ...ONLY_WHEELS, ...into, ...wheels], { cwd: root, env })
}

function compileServer(root: string, night: number): Promise<void> {
  return compile(root, serverSource(night))
}

/** Leaves the program `main` in the folder. The default flags keep its debug information, which the linker compresses. */
async function compile(cwd: string, source: string): Promise<void> {
  await writeFile(join(cwd, 'main.go'), source)
  await runs('go', ['build', 'main.go'], { cwd, env: GO })
  await rm(join(cwd, 'main.go'))
}
