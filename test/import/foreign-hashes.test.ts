/** The hashes were made by libc's crypt, OpenSSL, Python's hashlib and Shiro's hasher. Gitea's own are checked in gitea.test.ts. */
import assert from 'node:assert/strict'
import { describe, it } from 'node:test'
import { foreignCheck } from '../../primary/people/accounts/foreign/hash.js'

const PASSWORD = 'pässword long one'
const SALT_AND_KEY = '$c2FsdHNhbHQxMg==$hYpSQx6zZPPrrts2h/jLteHQP2C931LGIaYHX0zYBpkd4xBrCyAktnVOv7cPwyYilc0='

const HASHES: [kind: string, hash: string, password?: string][] = [
  ['DES crypt', 'abRy4/6THFs9U'],
  ['DES crypt of a short password', 'ZqT2XrZo5ab/Q', 'secret'],
  ['MD5 crypt', '$1$abcdefgh$WrcRgEmC31yEd5Ci79CmL.'],
  ['Apache MD5', '$apr1$abc$YAVKaC3ywcftJq44LjIHL1'],
  ['SHA-256 crypt', '$5$saltsalt$Hq4j1C1RTCNZGZM6euaKdypj3nabGKSeprVK2pe2ns0'],
  [
    'SHA-512 crypt',
    '$6$rounds=1000$saltsalt$ZmGD7NS5vvm3GPO0YAa4yyF1Dmz3D/VoSdXPRUcSsNwEDxuUePcaOr6ZSe2yUA1T0h3O0.o6UtujjIxK9bVT80',
  ],
  [
    'SHA-256 crypt of a password as long as the digest',
    '$5$saltsalt$nVO9zoM.Bfq522j476PYcqDc2vxmMSeMl7RsOoxrn37',
    'x'.repeat(32),
  ],
  ['bcrypt', '$2y$04$abcdefghijklmnopqrstuu4cIdjdPB6BB8zwiqcdFkQthUzT3vuVG'],
  ['bcrypt of more than 72 bytes', '$2b$04$abcdefghijklmnopqrstuubzadhGtS2zEF.gu0yd0opP6cVzb.e0i', 'x'.repeat(80)],
  ['SHA-1', '{SHA}GfJ2dJage4rG0LNfiBIv0qyRF48='],
  ['PBKDF2', `$pbkdf2-sha256$i=1000${SALT_AND_KEY}`],
  [
    'scrypt',
    '$scrypt$ln=8,r=8,p=2$c2FsdHNhbHQxMg==$9DtmoYb4LXaxWiSTWJLl2ncofTvHYhUFdsNLvAT2upgwtiErtS3nJdEvcGfdFlzHUUg=',
  ],
  [
    'Shiro',
    '$shiro1$SHA-512$1024$DiTfuhgM0sTvjWWkQBlduw==$XH106UWsZhvBycVx37VV24Ar/szRsp+FWjzOTkOjLcVPtd2vJhYLBesrvGNUNFJwN+JF7a+lwhRd8y3vFGO4zQ==',
    'plain long one',
  ],
]

describe('password hashes of other registries', () => {
  for (const [kind, hash, password = PASSWORD] of HASHES)
    it(`a ${kind} hash matches its password and no other`, async () => {
      const check = foreignCheck(hash) ?? assert.fail('not recognised')
      assert.equal(await check(Buffer.from(password)), true)
      assert.equal(await check(Buffer.from(`y${password}`)), false)
    })

  it('a hash that is unknown, damaged or too costly is not taken over', () => {
    for (const hash of [
      '',
      '{PLAIN}secret',
      '$2y$31$abcdefghijklmnopqrstuu4cIdjdPB6BB8zwiqcdFkQthUzT3vuVG',
      '$5$rounds=999999999$saltsalt$Hq4j1C1RTCNZGZM6euaKdypj3nabGKSeprVK2pe2ns0',
      `$pbkdf2-sha256$i=99999999${SALT_AND_KEY}`,
      `$pbkdf2-sha256$i=1000$c2FsdHNhbHQxMg==$${'='.repeat(24)}`,
      `$shiro1$SHA-512$99999999${SALT_AND_KEY}`,
      `$scrypt$ln=24,r=8,p=1${SALT_AND_KEY}`,
      `$argon2id$v=19$m=4194304,t=1,p=1${SALT_AND_KEY}`,
      `$argon2id$v=19$m=65536,t=999,p=1${SALT_AND_KEY}`,
    ])
      assert.equal(foreignCheck(hash), undefined, hash)
  })
})
