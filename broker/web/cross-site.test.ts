import assert from 'node:assert/strict'
import type { IncomingHttpHeaders } from 'node:http'
import { ApiError } from './api/api-error.ts'
import { requireSameSite } from './cross-site.ts'

describe('a request for a change', () => {
  const host = '127.0.0.1:8080'
  const json = { host, 'content-type': 'application/json' }
  const statusOf = (headers: IncomingHttpHeaders): number => {
    try {
      requireSameSite(headers)
      return 200
    } catch (error) {
      assert.ok(error instanceof ApiError)
      return error.status
    }
  }

  it('is taken from programs, and from the page of the same address', () => {
    for (const headers of [
      json,
      { ...json, 'content-type': 'application/json; charset=utf-8' },
      { ...json, origin: `http://${host}` },
      { ...json, origin: `http://${host}`, 'sec-fetch-site': 'same-origin' },
      { ...json, host: 'Ottla.Example', origin: 'https://ottla.example' },
    ]) {
      assert.equal(statusOf(headers), 200, JSON.stringify(headers))
    }
  })

  it('is refused from any other page', () => {
    for (const headers of [
      { origin: 'http://evil.example' },
      { origin: 'null' },
      { origin: '' },
      { origin: 'http://127.0.0.1:8081' },
      { origin: 'http://127.0.0.1' },
      { origin: `http://evil.example/${host}` },
      { origin: `http://${host}@evil.example` },
      { origin: `http://${host}.evil.example` },
      { origin: `file://${host}` },
      { 'sec-fetch-site': 'cross-site' },
      { 'sec-fetch-site': 'same-site' },
      { 'sec-fetch-site': 'none' },
      { 'sec-fetch-site': 'cross-site', origin: `http://${host}` },
    ]) {
      assert.equal(statusOf({ ...json, ...headers }), 403, JSON.stringify(headers))
    }
    assert.equal(statusOf({ 'content-type': 'application/json', origin: `http://${host}` }), 403, 'no Host')
  })

  it('is refused with a content type that a form of another site could send', () => {
    for (const type of [
      undefined,
      '',
      'text/plain',
      'application/x-www-form-urlencoded',
      'multipart/form-data; boundary=x',
      'text/plain; application/json',
      'application/jsonp',
    ]) {
      const headers = type === undefined ? { host } : { host, 'content-type': type }
      assert.equal(statusOf(headers), 415, type ?? 'none')
    }
  })
})
