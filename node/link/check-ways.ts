/** The doctor's check of the ways to the primary. It tries all of them anew. */
import { type Diagnosis, ok } from '../../protocol/process/doctor/examine.js'
import type { WayFinder } from './way-finder.js'
import { NoWayError, workingText } from './ways.js'

export async function checkWays(
  ways: WayFinder,
  url: string,
  pin: string,
  problem: (text: string, remedy: string) => Diagnosis,
): Promise<Diagnosis[]> {
  try {
    return [ok(workingText(await ways.find(new URL(url), pin), url))]
  } catch (error) {
    if (error instanceof NoWayError) return [problem(error.message, error.remedy)]
    throw error
  }
}
