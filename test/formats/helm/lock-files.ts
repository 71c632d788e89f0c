/** The lock files of Helm. */
import { type LockFileCases, writtenByTool } from '../kit-parts/lock-files.js'

export function lockFiles(): LockFileCases {
  return {
    samples: [
      {
        ...writtenByTool('helm', 'Chart.lock'),
        found: ['base 1.10.0', 'common 2.0.1'],
        elsewhere: ['beside (file://../beside)'],
      },
      {
        name: 'Chart.lock',
        text: 'dependencies:\n- name: leaf\n  repository: https://upstream.test\n  version: 1.0.0\n',
        found: ['leaf 1.0.0'],
      },
    ],
    refused: [['Chart.lock', '- a']],
  }
}
