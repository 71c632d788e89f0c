/** The real Gradle compiles Java with the lines of admin/manual/build-caches/gradle.md. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { it } from 'node:test'
import { installed, JAVA_OPTIONS } from '../client.js'
import { type CachingTool, ofParts, PARTS } from './machines.js'
import { describeBuildTool } from './story.js'

const SETTINGS = `include(${PARTS.map((part) => `"${part}"`).join(', ')})\n`
const OPTIONS = JAVA_OPTIONS.join(' ')

const gradle: CachingTool = {
  page: 'gradle',
  programs: [installed('gradle', '../build-tools/bin/gradle')],
  project: (text) => ({
    'settings.gradle': SETTINGS,
    ...ofParts(text, (part, said) => ({
      [`${part}/build.gradle`]: "plugins { id 'java' }\n",
      [`${part}/src/main/java/Part.java`]: `class Part { String text = "${said}"; }\n`,
    })),
  }),
  outputs: PARTS.map((part) => `${part}/build/classes/java/main/Part.class`),
  hits: (output) => output.match(/:compileJava FROM-CACHE/g)?.length ?? 0,
  complaint: /Could not (load|store)|build cache was disabled/,
  tellsTime: true,
  // All builds share one daemon, since a new one needs several times as long. Each home has its own local cache.
  prepare: async (home, shared) => ({
    GRADLE_USER_HOME: join(home, 'gradle'),
    GRADLE_OPTS: [
      OPTIONS,
      `-Dorg.gradle.daemon.registry.base=${join(shared, 'gradle-daemon')}`,
      '-Dorg.gradle.daemon.idletimeout=600000',
      `"-Dorg.gradle.jvmargs=${OPTIONS}"`,
    ].join(' '),
  }),
  stop: 'gradle --stop',
}

describeBuildTool('Gradle', gradle, ({ build }) => {
  it('the lines in Kotlin get the same hits', async () => {
    const { hits, output } = await build({ section: 'In Kotlin', files: { 'settings.gradle.kts': SETTINGS } })
    assert.equal(hits, PARTS.length, output)
  })
})
