/** The version of this program, from its package.json, and the commit that it was built from. */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { built, packageRoot } from './root.js'

export function programVersion(): string {
  const parsed: unknown = JSON.parse(readFileSync(join(packageRoot(), 'package.json'), 'utf8'))
  const version = typeof parsed === 'object' && parsed !== null && 'version' in parsed ? parsed.version : undefined
  return typeof version === 'string' ? version : '0.0.0'
}

/** A clone asks Git, and a package has a note from its build. undefined: the sources came without their history. */
export function programCommit(): string | undefined {
  if (existsSync(join(packageRoot(), '.git'))) {
    const { status, stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: packageRoot(), encoding: 'utf8' })
    return status === 0 ? stdout.trim() : undefined
  }
  const note = built('about/commit')
  return (existsSync(note) && readFileSync(note, 'utf8').trim()) || undefined
}

/** Positive if the first version of Cairn is the later one. */
export function compareVersions(one: string, other: string): number {
  return one === other ? 0 : one.localeCompare(other, 'en', { numeric: true })
}
