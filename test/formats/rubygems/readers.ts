/** The readers of RubyGems, with valid inputs for the fuzzer. */

import { inflateSync } from 'node:zlib'
import { GemReader } from '../../../formats/rubygems/gem-file.js'
import { readSpec } from '../../../formats/rubygems/gemspec.js'
import { readNeeds, readSpecs } from '../../../formats/rubygems/read-specs.js'
import { specFile } from '../../../formats/rubygems/ruby-spec.js'
import { parseSpecYaml } from '../../../formats/rubygems/yaml.js'
import { AT, CLIENT, installedFile, listing, SUM, summed } from '../../fuzz/format-targets.js'
import { type FuzzTarget, ofBytes, streamOf } from '../../fuzz/target.js'
import { gemOf, gemspecOf } from '../../support/gem.js'

export function readers(): FuzzTarget[] {
  return [
    ofBytes(
      'gems',
      (input) => new GemReader(() => undefined, CLIENT).watch(streamOf(summed(input))),
      gemOf({ name: 'leaf', version: '1.0' }),
    ),
    ofBytes(
      'gem specifications',
      (input) => readSpec(parseSpecYaml(input)),
      gemspecOf({ name: 'leaf', version: '1.0', dependencies: [['moss', '>= 1']] }),
    ),
    listing('rubygems', 'leaf', [`---\n1.0-java moss:>= 1&< 2,fern:= 1|checksum:${SUM},ruby:>= 3,created_at:${AT}\n`]),
    ofBytes(
      "Ruby's Marshal",
      readSpecs,
      Buffer.from(
        '\x04\b[\x06[\bI"\tleaf\x06:\x06ETU:\x11Gem::Version[\x06I"\b1.0\x06;\x00TI"\truby\x06;\x00T',
        'latin1',
      ),
    ),
    ofBytes(
      "specifications in Ruby's Marshal",
      readNeeds,
      inflateSync(
        specFile(
          readSpec(
            parseSpecYaml(Buffer.from(gemspecOf({ name: 'leaf', version: '1.0', dependencies: [['moss', '>= 1']] }))),
          ),
        ),
      ),
    ),
    installedFile(
      'metadata',
      '--- !ruby/object:Gem::Specification\nname: leaf\nversion: !ruby/object:Gem::Version\n  version: 1.0\n',
    ),
    installedFile(
      'specifications/leaf-1.0.gemspec',
      '  s.name = "leaf".freeze\n  s.version = "1.0"\n  s.licenses = ["MIT".freeze]\n',
    ),
  ]
}
