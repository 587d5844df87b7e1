-- The reads of LDBC SNB Interactive v1 for PostgreSQL. schema.py defines the tables, and reads.rq
-- describes the reads. The sections Circle and Levels are inserted into others like parameters.

-- ## Circle
SELECT friend FROM knows WHERE person = %Person%
UNION
SELECT b.friend FROM knows a JOIN knows b ON b.person = a.friend
WHERE a.person = %Person% AND b.friend <> %Person%

-- ## IC1
WITH circle AS (%Circle%),
named AS MATERIALIZED (
  SELECT p.*, CASE
    WHEN id IN (SELECT friend FROM knows WHERE person = %Person%) THEN 1
    WHEN id IN (TABLE circle) THEN 2
    WHEN EXISTS (SELECT FROM knows JOIN circle USING (friend) WHERE person = p.id) THEN 3
  END AS distance
  FROM person p WHERE first_name = '%FirstName%' AND id <> %Person%
)
SELECT p.id, last_name, distance, birthday, created, gender, browser, ip,
  (SELECT string_agg(address, '|') FROM email WHERE person = p.id),
  (SELECT string_agg(language, '|') FROM speaks WHERE person = p.id),
  city.name,
  (SELECT string_agg(concat_ws(', ', o.name, year, place.name), '|')
   FROM study JOIN organisation o ON o.id = university JOIN place ON place.id = o.place
   WHERE person = p.id),
  (SELECT string_agg(concat_ws(', ', o.name, year, place.name), '|')
   FROM job JOIN organisation o ON o.id = company JOIN place ON place.id = o.place
   WHERE person = p.id)
FROM named p JOIN place city ON city.id = p.city
WHERE distance IS NOT NULL
ORDER BY distance, last_name, p.id LIMIT 20

-- ## IC2
SELECT p.id, first_name, last_name, m.id, coalesce(content, image), m.created
FROM knows k JOIN person p ON p.id = k.friend JOIN message m ON m.creator = p.id
WHERE k.person = %Person% AND m.created < '%End%'
ORDER BY m.created DESC, m.id LIMIT 20

-- ## IC3
SELECT p.id, first_name, last_name, count(*) FILTER (WHERE abroad.name = '%Country%'),
  count(*) FILTER (WHERE abroad.name = '%OtherCountry%'), count(*)
FROM person p JOIN place city ON city.id = p.city JOIN place home ON home.id = city.parent
  JOIN message m ON m.creator = p.id JOIN place abroad ON abroad.id = m.country
WHERE p.id IN (%Circle%) AND m.created >= '%Start%' AND m.created < '%End%'
  AND home.name NOT IN ('%Country%', '%OtherCountry%')
  AND abroad.name IN ('%Country%', '%OtherCountry%')
GROUP BY p.id HAVING min(abroad.id) <> max(abroad.id)
ORDER BY count(*) DESC, p.id LIMIT 20

-- ## IC4
SELECT tag.name, count(*)
FROM knows k JOIN message m ON m.creator = k.friend
  JOIN message_tag t ON t.message = m.id JOIN tag ON tag.id = t.tag
WHERE k.person = %Person% AND m.kind = 'Post' AND m.created < '%End%'
GROUP BY tag.name HAVING min(m.created) >= '%Start%'
ORDER BY count(*) DESC, tag.name LIMIT 10

-- ## IC5
SELECT title, count(m.id)
FROM membership s JOIN forum f ON f.id = s.forum
  LEFT JOIN message m ON m.forum = s.forum AND m.creator = s.person
WHERE s.person IN (%Circle%) AND s.joined > '%Start%'
GROUP BY f.id
ORDER BY count(m.id) DESC, f.id LIMIT 20

-- ## IC6
SELECT other.name, count(*)
FROM tag given JOIN message_tag a ON a.tag = given.id JOIN message m ON m.id = a.message
  JOIN message_tag b ON b.message = m.id AND b.tag <> a.tag JOIN tag other ON other.id = b.tag
WHERE given.name = '%Tag%' AND m.kind = 'Post' AND m.creator IN (%Circle%)
GROUP BY other.name
ORDER BY count(*) DESC, other.name LIMIT 10

-- ## IC7
SELECT p.id, first_name, last_name, liked, latest.id, body, latest.created,
  (NOT EXISTS (SELECT FROM knows WHERE person = %Person% AND friend = p.id))::text
FROM (
  SELECT DISTINCT ON (l.person)
    l.person, l.created AS liked, m.id, coalesce(content, image) AS body, m.created
  FROM message m JOIN likes l ON l.message = m.id
  WHERE m.creator = %Person%
  ORDER BY l.person, l.created DESC, m.id
) latest JOIN person p ON p.id = latest.person
ORDER BY liked DESC, p.id LIMIT 20

-- ## IC8
SELECT p.id, first_name, last_name, reply.created, reply.id, reply.content
FROM message m JOIN message reply ON reply.parent = m.id JOIN person p ON p.id = reply.creator
WHERE m.creator = %Person%
ORDER BY reply.created DESC, reply.id LIMIT 20

-- ## IC9
SELECT p.id, first_name, last_name, m.id, coalesce(content, image), m.created
FROM person p JOIN message m ON m.creator = p.id
WHERE p.id IN (%Circle%) AND m.created < '%End%'
ORDER BY m.created DESC, m.id LIMIT 20

-- ## IC10
SELECT p.id, first_name, last_name,
  (SELECT coalesce(sum(CASE WHEN EXISTS (
      SELECT FROM message_tag t JOIN interest i USING (tag)
      WHERE t.message = m.id AND i.person = %Person%) THEN 1 ELSE -1 END), 0)
   FROM message m WHERE m.creator = p.id AND m.kind = 'Post') AS score,
  gender, city.name
FROM person p JOIN place city ON city.id = p.city
WHERE p.id IN (%Circle% EXCEPT SELECT friend FROM knows WHERE person = %Person%)
  AND (extract(month FROM birthday) = %Month% AND extract(day FROM birthday) >= 21
    OR extract(month FROM birthday) = %NextMonth% AND extract(day FROM birthday) < 22)
ORDER BY score DESC, p.id LIMIT 10

-- ## IC11
SELECT p.id, first_name, last_name, o.name, job.year
FROM person p JOIN job ON job.person = p.id JOIN organisation o ON o.id = job.company
  JOIN place ON place.id = o.place
WHERE p.id IN (%Circle%) AND place.name = '%Country%' AND job.year < %Year%
ORDER BY job.year, p.id, o.name DESC LIMIT 10

-- ## IC12
WITH RECURSIVE classes AS (
  SELECT id FROM tagclass WHERE name = '%TagClass%'
  UNION SELECT child.id FROM tagclass child JOIN classes ON child.parent = classes.id
)
SELECT p.id, first_name, last_name, string_agg(DISTINCT tag.name, '|'),
  count(DISTINCT reply.id) AS replies
FROM knows k JOIN person p ON p.id = k.friend JOIN message reply ON reply.creator = p.id
  JOIN message post ON post.id = reply.parent AND post.kind = 'Post'
  JOIN message_tag t ON t.message = post.id JOIN tag ON tag.id = t.tag
WHERE k.person = %Person% AND tag.class IN (TABLE classes)
GROUP BY p.id
ORDER BY replies DESC, p.id LIMIT 20

-- ## friends
SELECT person, friend FROM knows WHERE person IN (%Persons%)

-- ## replies
SELECT reply.creator, m.creator, sum(CASE m.kind WHEN 'Post' THEN 2 ELSE 1 END)
FROM message reply JOIN message m ON m.id = reply.parent
WHERE (reply.creator, m.creator) IN (VALUES %Pairs%)
GROUP BY reply.creator, m.creator

-- ## Levels
levels (depth, frontier, seen) AS (
  SELECT 0, ARRAY[%Person%], ARRAY[]::integer[]
  UNION ALL
  SELECT depth + 1,
    ARRAY(SELECT friend FROM knows WHERE person = ANY (frontier)
          EXCEPT SELECT unnest(seen || frontier)),
    seen || frontier
  FROM levels WHERE frontier <> '{}' AND %OtherPerson% <> ALL (frontier)
)

-- ## IC13
-- This query and the next are not timed. They check the search that both systems run by levels.
WITH RECURSIVE %Levels%
SELECT coalesce(min(depth), -1) FROM levels WHERE %OtherPerson% = ANY (frontier)

-- ## IC14
WITH RECURSIVE %Levels%,
paths (depth, path, weight) AS (
  SELECT depth, ARRAY[%OtherPerson%], 0.0 FROM levels WHERE %OtherPerson% = ANY (frontier)
  UNION ALL
  SELECT l.depth, k.friend || path, weight + (
    SELECT coalesce(sum(CASE m.kind WHEN 'Post' THEN 1.0 ELSE 0.5 END), 0)
    FROM message reply JOIN message m ON m.id = reply.parent
    WHERE (reply.creator, m.creator) IN ((k.person, k.friend), (k.friend, k.person)))
  FROM paths JOIN levels l ON l.depth = paths.depth - 1
    JOIN knows k ON k.person = path[1] AND k.friend = ANY (l.frontier)
)
SELECT array_to_string(path, ' '), weight FROM paths WHERE depth = 0 ORDER BY weight DESC, path

-- ## IS1
SELECT first_name, last_name, birthday, ip, browser, city, gender, created
FROM person WHERE id = %Person%

-- ## IS2
WITH RECURSIVE thread AS (
  (SELECT id, coalesce(content, image) AS body, created, id AS ancestor, creator, parent
   FROM message WHERE creator = %Person% ORDER BY created DESC, id DESC LIMIT 10)
  UNION ALL
  SELECT t.id, body, t.created, m.id, m.creator, m.parent
  FROM thread t JOIN message m ON m.id = t.parent
)
SELECT t.id, body, t.created, ancestor, p.id, first_name, last_name
FROM thread t JOIN person p ON p.id = t.creator
WHERE t.parent IS NULL
ORDER BY t.created DESC, t.id DESC

-- ## IS3
SELECT p.id, first_name, last_name, k.created
FROM knows k JOIN person p ON p.id = k.friend
WHERE k.person = %Person%
ORDER BY k.created DESC, p.id

-- ## IS4
SELECT created, coalesce(content, image) FROM message WHERE id = %Message%

-- ## IS5
SELECT p.id, first_name, last_name
FROM message m JOIN person p ON p.id = m.creator WHERE m.id = %Message%

-- ## IS6
WITH RECURSIVE thread AS (
  SELECT parent, forum FROM message WHERE id = %Message%
  UNION ALL SELECT m.parent, m.forum FROM thread JOIN message m ON m.id = thread.parent
)
SELECT f.id, title, p.id, first_name, last_name
FROM forum f JOIN person p ON p.id = f.moderator
WHERE f.id = (SELECT forum FROM thread WHERE parent IS NULL)

-- ## IS7
SELECT reply.id, reply.content, reply.created, p.id, first_name, last_name,
  EXISTS (SELECT FROM knows WHERE person = m.creator AND friend = p.id)::text
FROM message m JOIN message reply ON reply.parent = m.id JOIN person p ON p.id = reply.creator
WHERE m.id = %Message%
ORDER BY reply.created DESC, p.id, reply.id
