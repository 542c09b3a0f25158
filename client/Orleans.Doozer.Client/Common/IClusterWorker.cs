namespace Orleans.Doozer;

/// <summary>A part of the application that uses the cluster in the background, where no caller sees its errors.</summary>
internal interface IClusterWorker
{
    /// <summary>Returns why the work cannot happen although the cluster answers, or null if it can.</summary>
    Task<string?> FindProblemAsync(CancellationToken cancellationToken);
}
