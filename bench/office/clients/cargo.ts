/** `cargo fetch --locked`. */
import { program } from '../../../test/clients/client.js'
import type { BuildClient, BuildFolder } from './client.js'

export const cargo: BuildClient = {
  name: 'cargo',
  format: 'cargo',
  program: program('cargo'),
  projects: [
    {
      name: 'tool',
      dependencies: 'clap@4 serde_json@1 anyhow@1 regex@1 toml@0.8 tracing-subscriber@0.3',
      added: 'rayon@1',
    },
    { name: 'service', dependencies: 'axum@0.7 tower-http@0.5 uuid@1 thiserror@1', added: 'rusqlite@0.31' },
  ],
  results: /\.crate$/,
  lock: { files: ['Cargo.lock'], write: (build) => runCargo(build, ['generate-lockfile']) },
  build: (build) => runCargo(build, ['fetch', '--locked']),
}

async function runCargo({ dependencies, registry, authority, write, run }: BuildFolder, args: string[]): Promise<void> {
  const lines = dependencies.map((dependency) => dependency.replace(/@(.*)/, ' = "$1"'))
  await write({
    'Cargo.toml': `[package]\nname = "app"\nversion = "1.0.0"\nedition = "2021"\n[dependencies]\n${lines.join('\n')}\n`,
    'src/main.rs': 'fn main() {}\n',
    '.cargo/config.toml': `source.crates-io.replace-with = "bench"\nsource.bench.registry = "sparse+${registry}/"\n`,
  })
  await run([...args, '--quiet'], { CARGO_HTTP_CAINFO: authority })
}
