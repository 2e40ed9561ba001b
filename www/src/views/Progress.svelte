<script lang="ts">
/**
 * The progress bar that the views Summary, Requests and Compare show while the core reads the run.
 */
import { getPage } from '../state/context';

const { session } = getPage();
</script>

<div>
  <label class="soft">
    {session.shown.recording ? 'Reading the recording…' : 'Reading the run…'}
    <progress
      value={Math.min(1, session.shown.headTime / Math.max(1, session.shown.endTime))}
    ></progress>
  </label>
</div>

<style>
div {
  display: grid;
  flex: 1;
  place-content: center;
}
label {
  display: grid;
  gap: 8px;
  justify-items: center;
}
progress {
  width: 240px;
  accent-color: var(--ink);
}
</style>
