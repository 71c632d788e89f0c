/**
 * A clone in which the manual's commands build the image without a network. That needs the engine in which `.ci/image` has run, since the
 * dependencies come from the layers that it has cached: give both the same ENGINE_DATA.
 */
import { mkdir, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { packageRoot } from '../../deploy/root.js'
import type { RunOptions } from '../clients/client.js'
import { docker, ofConda, scratch, withEngine } from './engine.js'
import { paste } from './paste.js'

export const CLONE = join(scratch, 'clone')
const COPY = `
{ git ls-files --cached --others --exclude-standard; printf '.git/%s\\n' HEAD refs/heads packed-refs; } |
  tar --create --ignore-failed-read --files-from - | tar --extract --directory "$CLONE"`

export async function makeClone(): Promise<void> {
  await docker('tag', 'builder', 'node:24-trixie-slim')
  const plugins = join(scratch, '.docker', 'cli-plugins')
  for (const folder of [CLONE, plugins]) await mkdir(folder, { recursive: true })
  await symlink(ofConda('docker-compose').command?.[0] ?? '', join(plugins, 'docker-compose'))
  await paste(COPY, { ...withEngine({ CLONE }), cwd: packageRoot() })
}

/** BuildKit would ask a registry about the base image. */
export function inClone(variables: Record<string, string> = {}): RunOptions {
  return { ...withEngine({ DOCKER_BUILDKIT: '0', ...variables }), cwd: CLONE }
}
