<script lang="ts">
/**
 * The panel Settings: the run's main settings, and a searchable list of the others. A change runs
 * the scenario again.
 */
import { tick, untrack } from 'svelte';
import { settingName } from '../../drawing/format';
import type { SettingView } from '../../engine/core';
import { CLUSTER_SIZES } from '../../state/commands/command';
import { AS_IN_PAPER, isAsInPaper, toggleAsInPaper } from '../../state/commands/elections';
import {
  AS_ON_REAL_SERVER,
  isAsOnRealServer,
  toggleAsOnRealServer,
} from '../../state/commands/real-server';
import { getPage } from '../../state/context';
import { Settings } from '../../state/session/settings.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import SearchField from '../../ui/SearchField.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import SettingField from './SettingField.svelte';

const page = getPage();
const { session, panel } = page;
const settings = $derived(new Settings(session));
let filter = $state('');
// Show the setting that was chosen in Find anything.
$effect(() => {
  const path = panel.shown === 'settings' ? panel.wanted : undefined;
  if (path === undefined) return;
  panel.wanted = undefined;
  filter = path;
  void tick().then(() => {
    const field = document.querySelector<HTMLElement>(
      `[data-setting="${path}"] :is(input, select)`,
    );
    field?.focus();
    if (field instanceof HTMLInputElement) field.select();
  });
});

/** The settings that most experiments are about, in the order in which they are shown. */
const MAIN = [
  'raft.election_timeout_min',
  'raft.election_timeout_max',
  'raft.heartbeat_interval',
  'network.latency',
  'network.loss_ppm',
  'disk.sync_latency',
  'snapshot.entries',
  'cache.capacity_bytes',
];
/** The switches that each stand for several settings. */
const SWITCHES = [
  {
    id: 'as-in-paper',
    about: AS_IN_PAPER,
    isOn: isAsInPaper,
    toggle: toggleAsInPaper,
  },
  {
    id: 'as-on-real-server',
    about: AS_ON_REAL_SERVER,
    isOn: isAsOnRealServer,
    toggle: toggleAsOnRealServer,
  },
];
const opensAtSetting = panel.wanted !== undefined;
let isUnfolded = $state(false);

/**
 * The paths of the settings that had been changed, or set by the scenario, when the panel opened.
 * They keep their places while the reader changes others.
 */
const [changedPaths = [], scenarioPaths = []] = untrack(() =>
  [settings.isChanged, settings.isOfScenario].map((isWanted) =>
    settings.all.filter(isWanted).map(({ path }) => path),
  ),
);

const filterWords = $derived(filter.toLowerCase().split(/\s+/).filter(Boolean));
/** The number of servers is no setting, but readers look for it here. */
const SIZE_WORDS = 'number of servers nodes new cluster size';
const showsSizes = $derived(filterWords.every((word) => SIZE_WORDS.includes(word)));
const switches = $derived(
  SWITCHES.filter(({ id }) => page.commands.isOffered(id))
    .map((entry) => ({ ...entry, name: page.commands.get(entry.id).name }))
    .filter(({ name }) => filterWords.every((word) => name.toLowerCase().includes(word))),
);

const needsAttention = ({ path }: SettingView): boolean =>
  settings.drafts.has(path) || settings.refusals.has(path);

interface Section {
  name: string;
  about: string;
  settings: readonly SettingView[];
  isFolded: boolean;
}

/** All sections. Each setting is in the first one that lists it. */
const sections = $derived.by(() => {
  const withPaths = (paths: readonly string[]): SettingView[] =>
    paths.flatMap((path) => settings.all.find((setting) => setting.path === path) ?? []);
  const all: Section[] = [
    { name: 'main_settings', about: '', settings: withPaths(MAIN), isFolded: false },
    { name: 'also_changed', about: '', settings: withPaths(changedPaths), isFolded: false },
    { name: 'set_by_this_run', about: '', settings: withPaths(scenarioPaths), isFolded: true },
    ...session.shown.settings.map((table) => ({ ...table, isFolded: true })),
  ];
  return all.map((section, place) => ({
    ...section,
    settings: section.settings.filter((setting) =>
      all.slice(0, place).every((earlier) => !earlier.settings.includes(setting)),
    ),
  }));
});
const foldedCount = $derived(
  sections.flatMap((section) => (section.isFolded ? section.settings : [])).length,
);

/**
 * Returns the sections to show above or below the fold: first the settings that match the search,
 * then any with a draft or a refusal. A search looks into the fold.
 */
function shownSections(isFolded: boolean): Section[] {
  const matches = (setting: SettingView): boolean => {
    if (filterWords.length === 0) return isUnfolded || !isFolded;
    const text = `${setting.path} ${settingName(setting.path)} ${setting.about}`.toLowerCase();
    return filterWords.every((word) => text.includes(word));
  };
  return sections
    .filter((section) => section.isFolded === isFolded)
    .map((section) => ({
      ...section,
      settings: [
        ...section.settings.filter(matches),
        ...section.settings.filter((setting) => !matches(setting) && needsAttention(setting)),
      ],
    }))
    .filter((section) => section.settings.length > 0);
}
const above = $derived(shownSections(false));
const below = $derived(shownSections(true));
</script>

{#snippet list(shown: readonly Section[])}
  {#each shown as section (section.name)}
    <section aria-labelledby="settings-{section.name}">
      <h2 id="settings-{section.name}">{settingName(section.name)}</h2>
      <p class="soft small">{section.about}</p>
      {#each section.settings as setting (setting.path)}
        <SettingField {settings} {setting} />
      {/each}
    </section>
  {/each}
{/snippet}

<PanelHeader
  title="Settings"
  about={settings.changed.length > 0 ? `${settings.changed.length} changed` : ''}
/>
<SearchField label="Find a setting" bind:value={filter} focused={!opensAtSetting}>
  {#if settings.changed.length > 0}
    <button class="quiet" onclick={() => settings.resetAll()}>Reset all</button>
  {/if}
</SearchField>
<PanelBody label="Settings">
  <p class="soft small">Changes rerun the scenario up to this moment.</p>
  {#each switches as { id, name, about, isOn, toggle } (id)}
    <div>
      <label class="row">
        <input
          type="checkbox"
          checked={isOn(session)}
          onclick={(event) => {
            // The box follows the run, which may refuse the change.
            event.preventDefault();
            void toggle(session);
          }}
        >
        {name}
      </label>
      <p class="soft small">{about}</p>
    </div>
  {/each}
  {@render list(above)}
  {#if showsSizes}
    <section aria-labelledby="settings-servers">
      <h2 id="settings-servers">Number of servers</h2>
      <p class="soft small">To change it, start a new cluster.</p>
      <div class="row sizes">
        {#each CLUSTER_SIZES as size (size)}
          <button class="quiet" onclick={() => page.openNewCluster(size)}>{size} servers</button>
        {/each}
      </div>
    </section>
  {/if}
  {#if filterWords.length === 0}
    <p>
      <button class="quiet" aria-expanded={isUnfolded} onclick={() => (isUnfolded = !isUnfolded)}>
        {isUnfolded ? 'Hide' : 'Show'}
        {foldedCount}
        more settings
      </button>
    </p>
  {/if}
  {@render list(below)}
  {#if above.length + below.length + switches.length === 0 && !showsSizes}
    <p>No setting matches "{filter}".</p>
  {/if}
</PanelBody>
<p class="visually-hidden" role="status">{settings.status}</p>

<style>
.sizes {
  margin-top: 8px;
}
label {
  min-height: var(--target);
}
</style>
