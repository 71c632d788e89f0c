/** The lines for Windows. test/clients/powershell.test.ts runs them all in the real PowerShell. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { inPowerShell, windowsFileName } from '../../protocol/format/powershell.js'

describe('lines for PowerShell', () => {
  const TRANSLATIONS: [posix: string, powerShell: string][] = [
    ['export A=1 B="x $C:y"', `$env:A = '1'; $env:B = "x \${env:C}:y"`],
    ['npm install @scope.dev/name@1.10', "npm install '@scope.dev/name@1.10'"],
    ['mvn deploy -Da.b=c 1.10 a,b -- x', "mvn deploy '-Da.b=c' '1.10' 'a,b' '--' x"],
    ['curl -u ann:YOUR-TOKEN -O url   # why', 'curl.exe -u "ann:YOUR-TOKEN" -O url   # why'],
    ['a && b', 'a; if ($?) { b }'],
    ['A=1 flit publish', "$env:A = '1'; flit publish; Remove-Item Env:A"],
    ["echo 'a=b' >> ~/.npmrc", `Add-Content "$HOME/.npmrc" 'a=b'`],
    [`get 'it'\\''s ’$(x)'`, "get 'it''s ’’$(x)'"],
    [`yarn --json '["a"]'`, `& { $PSNativeCommandArgumentPassing = 'Legacy'; yarn --json '[\\"a\\"]' }`],
  ]
  for (const [posix, powerShell] of TRANSLATIONS)
    it(`translates ${posix}`, () => assert.equal(inPowerShell(posix), powerShell))

  it('a line without a faithful counterpart is not translated', () => {
    const lines = [
      'sudo apt update',
      'a | b',
      'a > b',
      'a; b',
      'a `b`',
      "a 'open",
      "cairn get 'x&calc'",
      "a 'two\nlines'",
    ]
    for (const line of lines) assert.equal(inPowerShell(`npm ci\n${line}`), undefined, line)
  })

  it("files in the user's folders get the names that Explorer takes", () => {
    assert.deepEqual(['~/.m2/settings.xml', '$APPDATA/terraform.rc', 'a/pom.xml'].map(windowsFileName), [
      '%USERPROFILE%\\.m2\\settings.xml',
      '%APPDATA%\\terraform.rc',
      'a/pom.xml',
    ])
  })
})
