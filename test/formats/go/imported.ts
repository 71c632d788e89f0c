/** The files that another registry offers in the tests of imports. */
import { moduleZip } from '../../support/go-module.js'
import type { ImportCases } from '../kit-parts/imports.js'

/** The go command would leave this file out today. */
export const vendored = () =>
  moduleZip({ module: 'example.com/old', version: 'v1.0.0', files: { 'vendor/a/b/c.go': 'package b' } })

export const imports: ImportCases = {
  files: () => [
    { path: 'example.com/!leaf/@v/v1.0.0.zip', bytes: moduleZip({ module: 'example.com/Leaf', version: 'v1.0.0' }) },
    { path: 'example.com/!leaf/@v/v1.0.0.mod', bytes: 'module example.com/Leaf' },
    { path: 'example.com/old/@v/v1.0.0.zip', bytes: vendored() },
  ],
  replaced: () => ({
    'example.com/!leaf/@v/v1.0.0.zip': moduleZip({
      module: 'example.com/Leaf',
      version: 'v1.0.0',
      files: { 'a.go': 'package a' },
    }),
  }),
  marked: () => ['example.com/old/@v/v1.0.0.zip'],
}
