<script lang="ts">
import { defaultAndLimits, readableValue, settingName } from '../../drawing/format';
/**
 * One setting in the panel Settings: its field, its description, and the core's refusal of a bad
 * value.
 */
import type { SettingView } from '../../engine/core';
import type { Settings } from '../../state/session/settings.svelte';

let { settings, setting }: { settings: Settings; setting: SettingView } = $props();
const base = $props.id();

const text = $derived(settings.textOf(setting));
const isDraft = $derived(settings.drafts.has(setting.path));
const refusal = $derived(settings.refusalOf(setting));
const changed = $derived(setting.given !== setting.default);
const meaning = $derived(readableValue(setting.kind, text));

function discard(event: KeyboardEvent): void {
  if (event.key !== 'Escape' || !isDraft) return;
  event.preventDefault();
  settings.discard(setting);
}
</script>

<div class={['field', { changed, wrong: refusal !== undefined }]} data-setting={setting.path}>
  <div class="head">
    <label for="{base}-value" id="{base}-name">{settingName(setting.path)}</label>
    {#if isDraft}
      <span class="mark wait">not applied</span>
    {:else if changed}
      <span class="mark">{settings.isOfScenario(setting) ? 'set by this run' : 'changed'}</span>
    {/if}
    {#if isDraft || changed}
      <button
        aria-label="Reset {setting.path} to {setting.default}"
        data-tip="Reset to {setting.default}"
        onclick={() => settings.reset(setting)}
      >
        Reset
      </button>
    {/if}
  </div>
  <div class="value">
    {#if setting.kind === 'switch'}
      <label class="switch">
        <input
          type="checkbox"
          id="{base}-value"
          checked={text === 'true'}
          aria-labelledby="{base}-name"
          aria-describedby="{base}-about {base}-refusal"
          aria-invalid={refusal !== undefined}
          onchange={(event) => {
            settings.write(setting, String(event.currentTarget.checked));
            settings.apply(setting.path);
          }}
        >
        <span class="soft">{text === 'true' ? 'on' : 'off'}</span>
      </label>
    {:else if setting.kind === 'choice'}
      <select
        id="{base}-value"
        value={text}
        aria-describedby="{base}-about {base}-refusal"
        onchange={(event) => {
          settings.write(setting, event.currentTarget.value);
          settings.apply(setting.path);
        }}
      >
        {#each setting.choices as choice (choice)}
          <option value={choice}>{choice}</option>
        {/each}
      </select>
    {:else}
      <input
        type="text"
        id="{base}-value"
        class={{ long: setting.kind === 'latency' }}
        inputmode={setting.kind === 'count' ? 'numeric' : 'text'}
        value={text}
        autocomplete="off"
        spellcheck="false"
        aria-describedby="{base}-unit {base}-about {base}-refusal"
        aria-invalid={refusal !== undefined}
        oninput={(event) => settings.write(setting, event.currentTarget.value)}
        onchange={() => {
          settings.complete(setting);
          settings.apply(setting.path);
        }}
        onkeydown={discard}
      >
      <span class="soft" id="{base}-unit">
        {setting.unit}
        {#if meaning}
          &ensp;= {meaning}
        {/if}
      </span>
    {/if}
  </div>
  <p class="refusal" id="{base}-refusal">{refusal ?? ''}</p>
  <p class="about" id="{base}-about">
    <!-- Every second part stood between backticks, and so is code. -->
    {#each setting.about.split('`') as part, place (place)}
      {#if place % 2 === 1}
        <span class="mono">{part}</span>
      {:else}
        {part}
      {/if}
    {/each}
    <span class="soft limits">{defaultAndLimits(setting)}</span>
  </p>
</div>

<style>
.field {
  padding: 12px 0;
  border-bottom: 1px solid var(--line);
}
.head {
  display: flex;
  align-items: center;
  gap: 8px;
  min-height: var(--small);
}
label {
  font-weight: 500;
}
.mark {
  padding: 1px 7px;
  border-radius: 6px;
  background: var(--hover);
  font-size: 12px;
}
.mark.wait {
  color: var(--warn);
}
.head button {
  height: var(--small);
  margin: 0 -8px 0 auto;
  padding: 0 8px;
  font-size: 13px;
}
.value {
  display: flex;
  align-items: center;
  gap: 8px;
  margin: 4px 0;
}
.switch {
  display: flex;
  align-items: center;
  gap: 8px;
  min-width: 64px;
  height: var(--target);
  font-weight: 400;
}
input[type="text"] {
  width: 130px;
}
input.long {
  width: 190px;
}
.refusal:empty {
  display: none;
}
.refusal {
  color: var(--bad);
}
.refusal,
.about {
  font-size: 13px;
}
.limits {
  display: block;
}
</style>
