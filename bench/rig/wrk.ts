/** Runs wrk: requests per second with one thread and keep-alive connections. Throws if a reply is not 2xx. */
import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

export interface WrkOptions {
  seconds: number
  connections: number
  headers?: Record<string, string>
  /** A file in Lua that chooses the requests. */
  script?: string
}

export interface WrkRequest {
  path: string
  authorization?: string
}

const run = promisify(execFile)

/** Returns requests per second. */
export async function wrk(url: string, { seconds, connections, headers = {}, script }: WrkOptions): Promise<number> {
  const named = Object.entries(headers).flatMap(([name, value]) => ['-H', `${name}: ${value}`])
  const args = ['-t1', `-c${connections}`, `-d${seconds}s`, ...named, ...(script ? ['-s', script] : []), url]
  const { stdout } = await run('wrk', args, { timeout: (seconds + 30) * 1000 })
  const wrong = /Non-2xx or 3xx responses: \d+|Socket errors: .*/.exec(stdout)?.[0]
  if (wrong) throw new Error(`${url}: ${wrong}`)
  const requestsPerSecond = Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)?.[1])
  if (!Number.isFinite(requestsPerSecond))
    throw new Error(`wrk said nothing that can be understood: ${stdout.slice(0, 300)}`)
  return requestsPerSecond
}

/** Returns a function that measures with requests drawn evenly from the list, other ones each time. It keeps its files in `dir`. */
export async function wrkOver(
  url: string,
  requests: readonly WrkRequest[],
  dir: string,
  options: WrkOptions,
): Promise<() => Promise<number>> {
  const [list, script] = [join(dir, 'requests'), join(dir, 'requests.lua')]
  await writeFile(list, requests.map(({ path, authorization = '' }) => `${path} ${authorization}\n`).join(''))
  let seed = 0
  return async () => {
    await writeFile(script, drawingScript(list, ++seed))
    return wrk(url, { ...options, script })
  }
}

function drawingScript(list: string, seed: number): string {
  return `local requests = {}
function init()
  math.randomseed(${seed})
  for line in io.lines(${JSON.stringify(list)}) do
    local path, authorization = line:match("^(%S+) (.*)$")
    wrk.headers.authorization = authorization ~= "" and authorization or nil
    requests[#requests + 1] = wrk.format("GET", path)
  end
end
function request() return requests[math.random(#requests)] end
`
}

/** Returns the reason if wrk is not available. */
export async function wrkMissing(): Promise<string | undefined> {
  try {
    // wrk has no option that exits with 0.
    await run('wrk', ['-v']).catch((error: { code?: unknown }) => {
      if (error.code === 'ENOENT') throw error
    })
    return undefined
  } catch {
    return 'wrk is not installed (Debian: apt-get install wrk)'
  }
}
