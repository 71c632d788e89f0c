/**
 * Plans the parts that `cairn up` runs: ports, folders and command lines. Has no side effects.
 *
 *     DIR/primary  DIR/node-1 …          data            DIR/primary.pid  DIR/node-1.pid …   process ids
 *     DIR/logs/primary.log …             JSON lines      DIR/up.pid                          of `up` itself
 *
 * The primary listens on P (HTTP) and P + 1000 (TLS, for nodes), node i on P + i (HTTP) and P + i + 2000 (mesh).
 */

import { join } from 'node:path'
import { bracketed } from '../../protocol/http/address.js'
import { localHost } from '../../protocol/http/own-addresses.js'
import { fleetPortOf } from '../config/parts.js'
import {
  optionOf,
  type ProgramPart,
  SETTINGS,
  type SettingKey,
  type SettingValues,
  variableOf,
} from '../config/table.js'
import { usageError } from '../exit-code.js'

export interface PlannedPart {
  part: 'primary' | 'node'
  name: string
  data: string
  log: string
  port: number
  /** Other ports that the part needs. */
  ports: number[]
  /** URL of the part on this machine. */
  url: string
  /** Arguments after `node cairn.js` that start this part by itself. */
  args: string[]
  environment: Record<string, string>
}

export interface UpPlan {
  dir: string
  logs: string
  primary: PlannedPart
  nodes: PlannedPart[]
}

export interface PlanInput {
  values: SettingValues
  nodes: number
  /** Options of the `up` command by setting, which are passed on to the parts that have the setting. */
  options: Readonly<Record<string, string | undefined>>
  environment: Readonly<Record<string, string | undefined>>
}

const MESH_PORT_OFFSET = 2000
const MAX_PORT = 65_535
/** Settings that are different for each part, and are never passed on. */
const OWN: readonly SettingKey[] = ['data', 'port', 'fleetPort', 'meshPort', 'bulkPort', 'join', 'name', 'url', 'token']

/** Throws `invalid` for ports that do not fit. */
export function plan(input: PlanInput): UpPlan {
  const { values, nodes } = input
  if (values.port === 0) throw usageError('`up` needs a port that is known beforehand: --port must not be 0')
  if (values.port + nodes > MAX_PORT)
    throw usageError(`--port ${values.port} leaves no room for ${nodes} nodes above it`)
  const dir = values.data
  return {
    dir,
    logs: join(dir, 'logs'),
    primary: primaryOf(input, dir),
    nodes: Array.from({ length: nodes }, (_, i) => nodeOf(input, dir, i + 1)),
  }
}

function primaryOf(input: PlanInput, dir: string): PlannedPart {
  const fleetPort = input.values.fleetPort ?? fleetPortOf(input.values.port)
  const typed = input.values.fleetPort === undefined ? [] : [optionOf('fleetPort'), String(fleetPort)]
  return planned(input, { part: 'primary', name: 'primary', dir, port: input.values.port, ports: [fleetPort], typed })
}

function nodeOf(input: PlanInput, dir: string, index: number): PlannedPart {
  const port = input.values.port + index
  const meshPort = port + MESH_PORT_OFFSET <= MAX_PORT ? port + MESH_PORT_OFFSET : port - MESH_PORT_OFFSET
  const typed = [optionOf('meshPort'), String(meshPort)]
  return planned(input, { part: 'node', name: `node-${index}`, dir, port, ports: [meshPort], typed })
}

interface Draft {
  part: 'primary' | 'node'
  name: string
  dir: string
  port: number
  ports: number[]
  typed: string[]
}

function planned(input: PlanInput, { part, name, dir, port, ports, typed }: Draft): PlannedPart {
  const data = join(dir, name)
  const own = [optionOf('data'), data, optionOf('port'), String(port), ...typed]
  return {
    part,
    name,
    data,
    port,
    ports,
    log: join(dir, 'logs', `${name}.log`),
    url: `http://${bracketed(localHost(input.values.host))}:${port}`,
    args: [part, ...own, ...passedOn(part, input.options)],
    environment: environmentOf(part, input.environment),
  }
}

function passedOn(part: ProgramPart, options: PlanInput['options']): string[] {
  return keysOf(part)
    .filter((key) => !OWN.includes(key))
    .flatMap((key) => {
      const text = options[key]
      return text === undefined ? [] : [optionOf(key), text]
    })
}

/** The environment without settings of other parts, above all their secrets. */
function environmentOf(part: ProgramPart, environment: PlanInput['environment']): Record<string, string> {
  const kept = keysOf(part).filter((key) => !OWN.includes(key) || (key === 'fleetPort' && part === 'primary'))
  const variables = ['CAIRN_CONFIG', ...kept.map(variableOf)]
  const entries = Object.entries(environment).filter(([name]) => !name.startsWith('CAIRN_') || variables.includes(name))
  return Object.fromEntries(entries.flatMap(([name, value]) => (value === undefined ? [] : [[name, value]])))
}

function keysOf(part: ProgramPart): SettingKey[] {
  return (Object.keys(SETTINGS) as SettingKey[]).filter((key) =>
    (SETTINGS[key].parts as readonly ProgramPart[]).includes(part),
  )
}
