<script lang="ts">
/** The help dialog Shortcuts and legend: all keyboard shortcuts, and a legend of the drawing. */
import { Dialog } from 'bits-ui';
import { KIND_MEANINGS, KIND_NAMES } from '../../drawing/format';
import { MESSAGE_SHAPES } from '../../drawing/message-shapes';
import type { MessageKind } from '../../engine/core';
import { getPage } from '../../state/context';
import { phone } from '../../ui/phone';

const page = getPage();
const { trace } = page.session.shown;
const kinds = (Object.keys(MESSAGE_SHAPES) as MessageKind[]).filter(
  (kind) => trace || kind !== 'other',
);
const keys = [
  ...page.commands.all.flatMap(({ id, key, name }) =>
    key && page.commands.hasKey(id) ? [{ key, name }] : [],
  ),
  { key: '1 to 9', name: 'Select a server' },
  ...(trace ? [] : [{ key: 'Shift 1 to 9', name: 'Select a client' }]),
  { key: 'Esc', name: 'Cancel, or close what is open' },
];
</script>

<Dialog.Root bind:open={page.help}>
  <Dialog.Portal>
    <Dialog.Overlay class="backdrop" />
    <Dialog.Content class="dialog floats" preventScroll={false}>
      <div class="head">
        <Dialog.Title class="title">Shortcuts and legend</Dialog.Title>
        <Dialog.Close class="quiet push">Close</Dialog.Close>
      </div>
      <p>
        Each circle is a server. Its ring is the <b>election timer</b>, and the crown marks the
        <b>leader</b>. Colors stand for terms, and the number always stands beside them. A dashed
        circle is down, a dotted one has no vote.
        {phone.current
          ? 'The view Logs, in the menu at the top right, shows all logs'
          : 'Below the stage are all logs'}: entries left of the upright line are committed, hollow
        ones are stored, dashed ones are not stored yet.
      </p>
      {#if !phone.current}
        <label class="row">
          <input
            type="checkbox"
            checked={page.letterKeys}
            onchange={(event) => page.setLetterKeys(event.currentTarget.checked)}
          >
          Use single-letter shortcuts
        </label>
      {/if}
      <div class="two">
        {#if !phone.current}
          <table>
            <caption>
              Keys
            </caption>
            <tbody>
              {#each keys as { key, name } (key)}
                <tr>
                  <th scope="row"><kbd>{key}</kbd></th>
                  <td>{name}</td>
                </tr>
              {/each}
            </tbody>
          </table>
        {/if}
        <table>
          <caption>
            Messages
          </caption>
          <tbody>
            {#each kinds as kind (kind)}
              <tr>
                <td class="shape">
                  <svg viewBox="-14 -14 28 28" width="28" height="28" aria-hidden="true">
                    <path
                      class={{ answer: MESSAGE_SHAPES[kind].answer }}
                      d={MESSAGE_SHAPES[kind].path}
                    />
                  </svg>
                </td>
                <td>
                  {KIND_NAMES[kind]}
                  <span class="soft small">{KIND_MEANINGS[kind]}</span>
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      </div>
    </Dialog.Content>
  </Dialog.Portal>
</Dialog.Root>

<style>
:global(.dialog) {
  position: fixed;
  top: 50%;
  left: 50%;
  z-index: 19;
  display: grid;
  gap: 16px;
  width: min(760px, calc(100cqw - 16px));
  max-height: calc(100cqh - 32px);
  padding: 20px 24px 24px;
  overflow: auto;
  translate: -50% -50%;
  outline: none;
}
.head {
  display: flex;
  align-items: center;
}
:global(.dialog .title) {
  font-size: 24px;
  font-weight: 700;
  letter-spacing: -0.02em;
}
.two {
  display: grid;
  grid-template-columns: repeat(auto-fit, minmax(280px, 1fr));
  gap: 24px;
}
table {
  align-self: start;
}
caption {
  padding-bottom: 6px;
  font-weight: 600;
  text-align: left;
}
td {
  vertical-align: middle;
}
td .small {
  display: block;
}
.shape {
  width: 40px;
  padding: 2px 0;
}
path {
  fill: var(--soft);
  stroke: var(--ink);
  stroke-width: 1.6;
  stroke-linejoin: round;
}
path.answer {
  fill: var(--card);
  stroke: var(--soft);
  stroke-width: 3;
}
</style>
