-- The least that Orleans' ADO.NET storage and reminders need. As in Orleans' schema, only the hash keeps apart keys that differ in case.
CREATE DATABASE shop CHARACTER SET utf8mb4;
USE shop;
CREATE TABLE OrleansQuery (QueryKey varchar(64) PRIMARY KEY, QueryText text NOT NULL);
CREATE TABLE OrleansStorage (
    ServiceId varchar(150), GrainIdHash int, GrainTypeString varchar(512), GrainIdN0 bigint, GrainIdN1 bigint,
    GrainIdExtensionString varchar(512), PayloadBinary longblob, Version int, UNIQUE (ServiceId, GrainIdHash, GrainTypeString));
CREATE TABLE Reminders (
    ServiceId varchar(150), GrainId varchar(150), ReminderName varchar(150), StartTime datetime, Period bigint, GrainHash int,
    Version int, PRIMARY KEY (ServiceId, GrainId, ReminderName));

INSERT INTO OrleansQuery VALUES
    ('ReadFromStorageKey', 'SELECT PayloadBinary, Version FROM OrleansStorage WHERE {state}'),
    ('WriteToStorageKey', 'INSERT INTO OrleansStorage
        VALUES (@ServiceId, @GrainIdHash, @GrainTypeString, @GrainIdN0, @GrainIdN1, @GrainIdExtensionString, @PayloadBinary, 1)
        ON DUPLICATE KEY UPDATE PayloadBinary = @PayloadBinary, Version = Version + 1;
        SELECT Version AS NewGrainStateVersion FROM OrleansStorage WHERE {state}'),
    ('ClearStorageKey', 'UPDATE OrleansStorage SET PayloadBinary = NULL, Version = Version + 1
        WHERE {state} AND Version = @GrainStateVersion; SELECT Version FROM OrleansStorage WHERE {state}'),

    ('ReadReminderRowsKey', 'SELECT * FROM {reminders} AND GrainId = @GrainId'),
    ('ReadReminderRowKey', 'SELECT * FROM {reminders} AND GrainId = @GrainId AND ReminderName = @ReminderName'),
    ('ReadRangeRows1Key', 'SELECT * FROM {reminders} AND GrainHash > @BeginHash AND GrainHash <= @EndHash'),
    ('ReadRangeRows2Key', 'SELECT * FROM {reminders} AND (GrainHash > @BeginHash OR GrainHash <= @EndHash)'),
    ('UpsertReminderRowKey', 'INSERT INTO Reminders VALUES (@ServiceId, @GrainId, @ReminderName, @StartTime, @Period, @GrainHash, 0)
        ON DUPLICATE KEY UPDATE StartTime = @StartTime, Period = @Period, Version = Version + 1 RETURNING Version'),
    ('DeleteReminderRowKey', 'DELETE FROM {reminders} AND GrainId = @GrainId AND ReminderName = @ReminderName
        AND Version = @Version; SELECT ROW_COUNT()'),
    ('DeleteReminderRowsKey', 'DELETE FROM {reminders}');

UPDATE OrleansQuery SET QueryText = replace(replace(QueryText,
    '{state}', 'ServiceId = @ServiceId AND GrainIdHash = @GrainIdHash AND GrainTypeString = @GrainTypeString
        AND GrainIdN0 = @GrainIdN0 AND GrainIdN1 = @GrainIdN1 AND GrainIdExtensionString <=> @GrainIdExtensionString'),
    '{reminders}', 'Reminders WHERE ServiceId = @ServiceId');
