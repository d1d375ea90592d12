-- An index may use a function that names other objects without their schema, and so fails unless the search path has
-- that schema. Planning any query of its table can fail for the same reason. :schemas is the end of a path for such
-- tables. Our own statements must not depend on that path: a user could overload a function or operator there.
select string_agg(quote_ident(nspname), ',' order by nspname <> 'public', nspname) as schemas
from pg_namespace where nspname !~ '^pg_' \gset
