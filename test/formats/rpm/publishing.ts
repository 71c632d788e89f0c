/** Publishes to RPM repositories whose results the shared tests check. */
import { cpioEntry, rpmPackage } from '../../support/rpm-package.js'
import type { PublishingCases } from '../kit-parts/publishing.js'
import { put } from '../kit-parts/request.js'

export const publishing: PublishingCases = {
  facts: () => ({
    publish: [put('/Packages/tool-1.0-1.x86_64.rpm', rpmPackage({ name: 'tool', arch: 'x86_64', summary: 'A tool' }))],
    package: 'tool',
    version: '1.0-1.x86_64',
    facts: { description: 'A tool', licence: 'MIT', platforms: ['x86_64'], readme: 'Made by a test' },
  }),
  crowd: {
    publish: (name, i) => [put(`/${name}-1.${i}-1.noarch.rpm`, rpmPackage({ name, version: `1.${i}` }))],
    list: async (_, read) => read(`/${/href="([^"]*primary\.xml\.gz)"/.exec(await read('/repodata/repomd.xml'))?.[1]}`),
    listed: (name) => new RegExp(`<name>${name}</name>`, 'g'),
    isBuilt: true,
    remove: (name) => ({ method: 'DELETE', path: `/${name}-1.0-1.noarch.rpm` }),
  },
  returning: () => ({
    publish: (body) => [put('/returning.rpm', body)],
    own: rpmPackage({ name: 'returning' }),
    other: rpmPackage({ name: 'returning', summary: 'Other bytes' }),
    remove: async () => ({ method: 'DELETE', path: '/returning.rpm' }),
    file: '/returning.rpm',
    list: '/?format=json',
    listed: /"name":"returning\.rpm"/g,
  }),
  bundling(content) {
    const payload = cpioEntry('./opt/bundle.tar', content) + cpioEntry('TRAILER!!!', '')
    return {
      publish: [put('/moss-1.0-1.noarch.rpm', rpmPackage({ name: 'moss', payload }))],
      package: 'moss',
      version: '1.0-1.noarch',
    }
  },
  bareFiles: () => ({
    accepted: [
      {
        what: 'a package',
        name: 'leaf.rpm',
        bytes: rpmPackage({ name: 'leaf' }),
        published: ['leaf 1.0-1.noarch'],
        at: '/Packages/leaf-1.0-1.noarch.rpm',
      },
    ],
  }),
}
