namespace Orleans.Doozer;

/// <summary>Tells when a job is due. Only the client implements it, so that nodes need no cron parser.</summary>
internal interface IJobSchedule
{
    /// <summary>Returns the first due time after a moment, or null if there is none.</summary>
    DateTimeOffset? After(DateTimeOffset moment);

    /// <summary>Returns the last due time in a period, excluding its start, or null if there is none.</summary>
    DateTimeOffset? LastBetween(DateTimeOffset start, DateTimeOffset end);

    /// <summary>Counts the due times in a period, excluding its start.</summary>
    int CountBetween(DateTimeOffset first, DateTimeOffset last);
}
