/** Cargo, with the machine's registry under the name `up`, and in place of its default one. */
import { program } from '../../clients/client.js'
import type { ComparedMachine, ComparedRunOptions } from '../comparing/comparison.js'

export const CARGO = program('cargo')

export async function cargo(machine: ComparedMachine, line: string, options: ComparedRunOptions = {}): Promise<string> {
  const config = `[registries.up]\nindex = "sparse+${machine.url}"\n[source.crates-io]\nreplace-with = "up"\n`
  await machine.write({ '../home/.cargo/config.toml': config })
  // Progress, and links that cargo prints only for its default registry, would count as warnings if a crate has "error" in its name.
  const unsteady = /^ *(?:Downloaded|Vendoring) .*$|^[\w.]+: https:.*$/gm
  return (await machine.run(CARGO, line.split(' '), { unsteady, ...options })).output
}

export function writeProject(machine: ComparedMachine, dependencies: readonly string[]): Promise<void> {
  const head = '[package]\nname = "app"\nversion = "0.1.0"\nedition = "2021"\n[dependencies]\n'
  return machine.write({ 'Cargo.toml': head + dependencies.join('\n'), 'src/lib.rs': '' })
}
