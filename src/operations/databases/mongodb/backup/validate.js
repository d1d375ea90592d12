const all = collections();
for (const { name, collection } of all) {
  const { valid, errors } = collection.validate();
  if (!valid) throw new Error(`${name} is invalid: ${errors.join('; ')}`);
}
if (all.length === 0) row('skipped', 'there are no collections');
else row('detail', `collections validated with their indexes: ${all.length}`);
