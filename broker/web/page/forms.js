/** The forms that change something: produce a record, reset a group's offsets. */
import { post } from './api.js'
import { h, replace } from './dom.js'

/** @param {string} topic */
export function produceForm(topic) {
  const partition = h('input', { type: 'number', min: 0, value: 0, required: true, class: 'small' })
  const key = h('input', { type: 'text', placeholder: 'null' })
  const value = h('textarea', { rows: 2, cols: 30 })
  const tombstone = h('input', { type: 'checkbox', change: () => (value.disabled = tombstone.checked) })
  const fields = { 'To partition': partition, Key: key, Value: value, Tombstone: tombstone }
  return changeForm('Produce a record', 'Produce', fields, async () => {
    /** @type {import('../api/writes.ts').PartitionOffset} */
    const result = await post(`topics/${encodeURIComponent(topic)}/records`, {
      partition: partition.valueAsNumber,
      key: key.value || null,
      value: tombstone.checked ? null : value.value,
    })
    return `Written to partition ${result.partition} at offset ${result.offset}.`
  })
}

/** @param {string} groupId */
export function resetForm(groupId) {
  const topic = h('input', { type: 'text', required: true })
  const time = h('input', { type: 'datetime-local', step: 1, required: true, disabled: true })
  const to = h('select', {}, ...['earliest', 'latest', 'time'].map((name) => h('option', {}, name)))
  to.addEventListener('change', () => (time.disabled = to.value !== 'time'))
  return changeForm('Reset offsets', 'Reset', { Topic: topic, To: to, Time: time }, async () => {
    if (!confirm(`Replace the offsets of ${groupId} in every partition of ${topic.value}?`)) return ''
    await post(`group/offsets?id=${encodeURIComponent(groupId)}`, {
      topic: topic.value,
      to: to.value === 'time' ? Date.parse(time.value) : to.value,
    })
    return 'The offsets were reset.'
  })
}

/**
 * Hidden until its view knows that the user may submit it.
 *
 * @param {string} title @param {string} action @param {Record<string, HTMLElement>} fields @param {() => Promise<string>} send
 */
function changeForm(title, action, fields, send) {
  const button = h('button', {}, action)
  const output = h('output')
  const submit = async () => {
    button.disabled = true
    try {
      replace(output, await send())
      dispatchEvent(new Event('refresh-now'))
    } catch (error) {
      replace(output, h('span', { class: 'bad' }, error instanceof Error ? error.message : String(error)))
    }
    button.disabled = false
  }
  const labels = Object.entries(fields).map(([name, field]) => h('label', {}, `${name} `, field))
  const form = h('form', { class: 'controls' }, ...labels, button, output)
  form.addEventListener('submit', (event) => {
    event.preventDefault()
    void submit()
  })
  return h('details', { class: 'change', hidden: true }, h('summary', {}, title), form)
}
