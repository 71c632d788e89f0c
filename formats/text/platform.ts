/** Reads the words by which ecosystems name platforms, such as `manylinux2014_x86_64`, `osx-arm64` or `linux/arm/v7`. */
import type { PLATFORM_ARCHITECTURES, PLATFORM_SYSTEMS, WantedPlatform } from '../../protocol/format/platform.js'

const SYSTEMS: Record<(typeof PLATFORM_SYSTEMS)[number], RegExp> = {
  linux: /linux/,
  darwin: /darwin|osx/,
  windows: /(?<![a-z])(?:win|mswin|mingw)/,
  freebsd: /freebsd/,
}
const ARCHITECTURES: Record<(typeof PLATFORM_ARCHITECTURES)[number] | 'others', RegExp> = {
  amd64: /amd64|x86_64|x64|^[a-z]+-64$|universal|intel/,
  arm64: /arm64|aarch64|universal/,
  arm: /arm(?!64)/,
  '386': /[3-6]86|x86(?!_64)|^win32$|^[a-z]+-32$/,
  ppc64le: /ppc64(?:le|el)/,
  s390x: /s390x/,
  riscv64: /riscv64/,
  loong64: /loong(?:arch)?64/,
  others: /ppc(?!64(?:le|el))|mips|sparc|wasm/,
}

/** False only if the words name another system or architecture. So `noarch`, `any` and unknown words suit every platform. */
export function suitsPlatform(words: string | undefined, { os, architecture }: WantedPlatform): boolean {
  return words === undefined || (allows(SYSTEMS, words, os) && allows(ARCHITECTURES, words, architecture))
}

/** For formats whose paths name the platform. The first group of the pattern finds it. */
export function suitsByPath(pattern: RegExp): (path: string, platform: WantedPlatform) => boolean {
  return (path, platform) => suitsPlatform(pattern.exec(path)?.[1], platform)
}

function allows(known: Record<string, RegExp>, words: string, wanted: string | undefined): boolean {
  const named = Object.entries(known).filter(([, pattern]) => pattern.test(words))
  return wanted === undefined || named.length === 0 || named.some(([name]) => name === wanted)
}
