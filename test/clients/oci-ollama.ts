/** The real Ollama. Its commands only talk to its server, which does the pulling and pushing. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { until } from '../support/fleet.js'
import { freePort } from '../support/ports.js'
import { built, environment } from './client.js'

export const OLLAMA = built('ollama')

export interface OllamaServer {
  /** For the commands. */
  variables: Record<string, string>
  stop(): Promise<unknown>
}

/** The models are kept below `home`, in .ollama/models. */
export async function startOllama(home: string): Promise<OllamaServer> {
  // Without OLLAMA_NO_CLOUD, the server asks its makers for recommendations.
  const variables = { OLLAMA_HOST: `127.0.0.1:${await freePort()}`, OLLAMA_NO_CLOUD: '1' }
  const env = { ...environment(home), ...variables }
  const server = spawn(OLLAMA.command?.[0] ?? OLLAMA.name, ['serve'], { env, stdio: 'ignore' })
  const ended = once(server, 'close')
  await until(() => fetch(`http://${variables.OLLAMA_HOST}/`).then(Boolean, () => false))
  return { variables, stop: async () => server.kill() && ended }
}

/** A file in the format GGUF, version 3, without tensors. Ollama stores and transfers it like any model. */
export function weightsOf(name: string): Buffer {
  const number = (value: number, bytes: 4 | 8) => {
    const written = Buffer.alloc(bytes)
    written.writeUInt32LE(value)
    return written
  }
  const text = (value: string) => [number(value.length, 8), Buffer.from(value)]
  const STRING = number(8, 4)
  const fields = Object.entries({ 'general.architecture': 'llama', 'general.name': name })
  const head = [Buffer.from('GGUF'), number(3, 4), number(0, 8), number(fields.length, 8)]
  return Buffer.concat([...head, ...fields.flatMap(([key, value]) => [...text(key), STRING, ...text(value)])])
}
