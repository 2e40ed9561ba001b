<script lang="ts">
/**
 * The panel Settings, a searchable list of the run's settings. A change runs the scenario again.
 */
import { onMount, tick, untrack } from 'svelte';
import { settingName } from '../../drawing/format';
import type { SettingView } from '../../engine/core';
import { CLUSTER_SIZES } from '../../state/commands/command';
import { AS_IN_PAPER, isAsInPaper, toggleAsInPaper } from '../../state/commands/elections';
import { getPage } from '../../state/context';
import { Settings } from '../../state/session/settings.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import SearchField from '../../ui/SearchField.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import SettingField from './SettingField.svelte';

const page = getPage();
const { session } = page;
const settings = $derived(new Settings(session));
let filter = $state('');
/** The setting that was chosen in Find anything. */
const requestedPath = page.wantedSetting;
onMount(() => {
  page.wantedSetting = undefined;
  if (requestedPath === undefined) return;
  filter = requestedPath;
  void tick().then(() => {
    const field = document.querySelector<HTMLElement>(
      `[data-setting="${requestedPath}"] :is(input, select)`,
    );
    field?.focus();
    if (field instanceof HTMLInputElement) field.select();
  });
});

/**
 * The settings that had been changed when the panel opened. They stay first while the reader
 * changes others.
 */
const notAtDefault = new Set(untrack(() => settings.changed.map(({ path }) => path)));
const isFirst = ({ path }: SettingView): boolean => notAtDefault.has(path);

const filterWords = $derived(filter.toLowerCase().split(/\s+/).filter(Boolean));
/** The number of servers is no setting, but readers look for it here. */
const SIZE_WORDS = 'number of servers nodes new cluster size';
const showsSizes = $derived(filterWords.every((word) => SIZE_WORDS.includes(word)));
const showsPaper = $derived(
  page.commands.isOffered('as-in-paper') &&
    filterWords.every((word) => 'as in the paper'.includes(word)),
);
/**
 * The tables to show: first the settings that match the search, then any with a draft or a refusal.
 */
const tables = $derived.by(() => {
  const matches = (setting: SettingView): boolean => {
    const text = `${setting.path} ${settingName(setting.name)} ${setting.about}`.toLowerCase();
    return filterWords.every((word) => text.includes(word));
  };
  const needsAttention = ({ path }: SettingView): boolean =>
    settings.drafts.has(path) || settings.refusals.has(path);
  const sorted = [
    { name: 'not_at_default', about: '', settings: settings.all.filter(isFirst) },
    ...session.shown.settings.map((table) => ({
      ...table,
      settings: table.settings.filter((setting) => !isFirst(setting)),
    })),
  ];
  const filtered = sorted.map((table) => ({
    ...table,
    settings: [
      ...table.settings.filter(matches),
      ...table.settings.filter((setting) => !matches(setting) && needsAttention(setting)),
    ],
  }));
  return filtered.filter((table) => table.settings.length > 0);
});
</script>

<PanelHeader
  title="Settings"
  about={settings.changed.length > 0 ? `${settings.changed.length} not at default` : ''}
/>
<SearchField label="Find a setting" bind:value={filter} focused={requestedPath === undefined}>
  {#if settings.changed.length > 0}
    <button class="quiet" onclick={() => settings.resetAll()}>Reset all</button>
  {/if}
</SearchField>
<PanelBody label="Settings">
  {#if showsSizes}
    <section aria-labelledby="settings-servers">
      <h2 id="settings-servers">Number of servers</h2>
      <p class="soft small">To change it, start a new cluster.</p>
      <div class="row">
        {#each CLUSTER_SIZES as size (size)}
          <button class="quiet" onclick={() => page.openNewCluster(size)}>{size} servers</button>
        {/each}
      </div>
    </section>
  {/if}
  <p class="soft small">Changes rerun the scenario up to this moment.</p>
  {#if showsPaper}
    <div>
      <label class="row">
        <input
          type="checkbox"
          checked={isAsInPaper(session)}
          onchange={() => toggleAsInPaper(session)}
        >
        As in the paper
      </label>
      <p class="soft small">{AS_IN_PAPER}</p>
    </div>
  {/if}
  {#each tables as table (table.name)}
    <section aria-labelledby="settings-{table.name}">
      <h2 id="settings-{table.name}">{settingName(table.name)}</h2>
      <p class="soft small">{table.about}</p>
      {#each table.settings as setting (setting.path)}
        <SettingField {settings} {setting} />
      {/each}
    </section>
  {:else}
    {#if !showsSizes && !showsPaper}
      <p>No setting matches "{filter}".</p>
    {/if}
  {/each}
</PanelBody>
<p class="visually-hidden" role="status">{settings.status}</p>

<style>
.row {
  margin-top: 8px;
}
label {
  min-height: var(--target);
}
</style>
