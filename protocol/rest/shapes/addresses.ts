/** The addresses at which clients reach the machines of a fleet, and the rules by which the console and `cairn connect` choose one. */
import { z } from 'zod'

/** Nodes report their own URLs, which end up in commands and settings files. These characters need no escaping there. */
export const clientUrl = z
  .string()
  .max(256)
  .regex(/^https?:\/\/(?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?(?:\/[\w.~%-]+)*$/)
  .refine((url) => URL.canParse(url))

const machineShape = z.object({
  id: z.string().nullable().meta({ description: 'Null for the primary' }),
  name: z.string(),
  is_primary: z.boolean(),
  site: z.string().nullable(),
  urls: z.array(clientUrl),
  lacks: z.array(z.string()).meta({ description: 'The requested repositories that it may not hold completely' }),
  is_near: z.boolean().meta({ description: 'It last reported as healthy, and from the same network as the caller' }),
})
export type FleetMachine = z.output<typeof machineShape>
export const machineList = z.object({ items: z.array(machineShape) })

/** The URLs that several machines answer to, the most widely shared first. */
export function sharedUrls(machines: readonly FleetMachine[]): string[] {
  const owners = new Map<string, number>()
  for (const { urls } of machines) for (const url of new Set(urls)) owners.set(url, (owners.get(url) ?? 0) + 1)
  return [...owners]
    .filter(([, count]) => count > 1)
    .sort(([, a], [, b]) => b - a)
    .map(([url]) => url)
}

export function isDowngrade(from: string, to: string): boolean {
  return from.startsWith('https:') && !to.startsWith('https:')
}

/** A loopback address of a distant machine would lead a client to its own machine. */
export function isForeignLoopback(from: string, to: string): boolean {
  const isLoopback = (url: string): boolean => /^(?:localhost|127\.[\d.]+|\[::1\])$/.test(new URL(url).hostname)
  return isLoopback(to) && !isLoopback(from)
}
