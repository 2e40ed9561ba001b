<script lang="ts">
/** A labeled checkbox in the forms of an exercise, or a radio button if it belongs to a `group`. */

interface Props {
  group?: string;
  checked: boolean;
  onchange: (checked: boolean) => unknown;
  text: string;
  /** A remark after the text, in a softer color. */
  note?: string;
}
let { group, checked, onchange, text, note = '' }: Props = $props();
</script>

<label>
  <input
    type={group === undefined ? 'checkbox' : 'radio'}
    name={group}
    required={group !== undefined}
    {checked}
    onchange={(event) => onchange(event.currentTarget.checked)}
  >
  <span>{text} <span class="soft small num">{note}</span></span>
</label>

<style>
label {
  display: flex;
  gap: 10px;
  padding: calc((var(--small) - 23px) / 2) 0;
  cursor: pointer;
}
input {
  margin-top: 2px;
}
span {
  min-width: 0;
}
</style>
