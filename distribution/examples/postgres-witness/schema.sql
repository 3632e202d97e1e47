-- Run once, as an administrator. The members' role can neither delete records nor change the table.
CREATE ROLE quorate LOGIN;

CREATE TABLE quorate_witness (
    cluster text NOT NULL,
    name    text NOT NULL,
    version text NOT NULL,
    value   text NOT NULL,
    PRIMARY KEY (cluster, name)
);

GRANT SELECT, INSERT, UPDATE (version, value) ON quorate_witness TO quorate;
