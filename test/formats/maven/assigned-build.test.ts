/** Snapshots that are published as sbt does it: without builds in the names of the files, and without metadata. */
import assert from 'node:assert/strict'
import { after, before, describe, it } from 'node:test'
import { MemoryFleet, type Send } from '../../support/memory-fleet.js'
import { pom } from './jar.js'

const [POM, JAR, SOURCES] = ['.pom', '.jar', '-sources.jar']
const ORDERS = [
  [POM, JAR, SOURCES],
  [POM, SOURCES, JAR],
  [JAR, POM, SOURCES],
  [JAR, SOURCES, POM],
  [SOURCES, POM, JAR],
  [SOURCES, JAR, POM],
]
const CHANGES = [[JAR], [POM], [], [SOURCES], [JAR, SOURCES], [POM, SOURCES], [POM, JAR], [POM, JAR, SOURCES]]

describe('a Maven snapshot that is published without builds', () => {
  let fleet: MemoryFleet
  let ann: Send
  let nowMs = Date.parse('2026-02-01T00:00:00Z')
  let artifacts = 0
  before(async () => {
    fleet = await MemoryFleet.open()
    fleet.now = () => new Date(nowMs++).toISOString()
    await fleet.repository('libs', 'maven')
    ann = fleet.client('primary', `Bearer ${await fleet.token('ann')}`)
  })
  after(() => fleet.close())

  function newArtifact(pauseMs: number) {
    const id = `a${artifacts++}`
    const folder = `/repository/libs/g/${id}/1-SNAPSHOT`
    const sent = new Map<string, string>()
    const text = async (file: string) => (await ann(`${folder}/${file}`)).text()
    const put = async (rest: string) =>
      assert.ok((await ann(`${folder}/${id}-1-SNAPSHOT${rest}`, { method: 'PUT', body: sent.get(rest) ?? '' })).ok)
    /** Gradle takes all files from the one build that the metadata calls the newest. */
    const newest = async () => {
      const pattern = /<timestamp>(.*?)<\/timestamp>\s*<buildNumber>(\d+)</
      const [, timestamp, number] = pattern.exec(await text('maven-metadata.xml')) ?? []
      return { number: Number(number), read: (rest: string) => text(`${id}-1-${timestamp}-${number}${rest}`) }
    }
    return {
      sent,
      newest,
      /** Deploys a build as Maven does, which dates it by the client's clock. */
      async deploy(build: string) {
        nowMs += pauseMs
        for (const rest of [JAR, POM]) {
          sent.set(rest, pom('g', id, '1-SNAPSHOT', `<name>${rest} ${build}</name>`))
          assert.ok((await ann(`${folder}/${id}-1-${build}${rest}`, { method: 'PUT', body: sent.get(rest) ?? '' })).ok)
        }
      },
      async publish(order: readonly string[], changed: readonly string[], isParallel = false) {
        nowMs += pauseMs
        for (const rest of changed) sent.set(rest, pom('g', id, '1-SNAPSHOT', `<name>${rest} ${nowMs}</name>`))
        if (isParallel) await Promise.all(order.map(put))
        else for (const rest of order) await put(rest)
      },
      async assertCurrent(suffixes: readonly string[], message?: string) {
        const { read } = await newest()
        for (const rest of suffixes) {
          assert.equal(await read(rest), sent.get(rest), message)
          assert.equal(await text(`${id}-1-SNAPSHOT${rest}`), sent.get(rest), message)
        }
      },
    }
  }

  for (const [when, pauseMs, isParallel] of [
    ['minutes apart', 120_000, false],
    ['without a pause', 0, false],
    ['in parallel', 120_000, true],
  ] as const)
    it(`readers get the last of several publishes ${when}, whichever files have changed and in whichever order`, async () => {
      for (const order of ORDERS) {
        const { publish, assertCurrent } = newArtifact(pauseMs)
        for (const changed of [order, ...CHANGES]) {
          await publish(order, changed, isParallel)
          await assertCurrent(order, `${changed} of ${order}`)
        }
      }
    })

  it('a publish by sbt makes one build, and none if nothing has changed', async () => {
    const { publish, newest } = newArtifact(5000)
    const all = [POM, JAR, SOURCES]
    const numbers: number[] = []
    for (const changed of [all, [JAR, SOURCES], [], [JAR, SOURCES], all]) {
      await publish(all, changed)
      numbers.push((await newest()).number)
    }
    assert.deepEqual(numbers, [1, 2, 2, 3, 4])
  })

  it('readers get the last publish although its last upload takes longer than the pause before it', async () => {
    const { publish, assertCurrent } = newArtifact(2000)
    await publish([JAR, SOURCES, POM], [JAR, SOURCES, POM])
    await publish([JAR, SOURCES], [])
    nowMs += 5000
    await publish([POM], [POM])
    await assertCurrent([JAR, SOURCES, POM])
  })

  it('readers get the last publish although the clock of a client is behind or ahead', async () => {
    const { publish, deploy, assertCurrent } = newArtifact(5000)
    await publish([POM, JAR], [POM, JAR])
    for (const build of ['20200101.000000-2', '20200101.000100-3', '20300101.000000-4']) {
      await deploy(build)
      await assertCurrent([POM, JAR], build)
    }
    await publish([POM, JAR], [POM, JAR])
    await assertCurrent([POM, JAR])
  })

  it('a jar that is sent alone is offered at once, while a POM waits for its jar', async () => {
    const { publish, newest, assertCurrent } = newArtifact(5000)
    await publish([POM, JAR], [POM, JAR])
    await publish([JAR], [JAR])
    await assertCurrent([POM, JAR])
    await publish([POM, JAR], [])
    await publish([POM], [POM])
    assert.equal((await newest()).number, 2)
  })
})
