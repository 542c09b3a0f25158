namespace Orleans.Doozer.StoppingApplication;

/// <summary>Reports progress to the test, which tells these lines from the log by their first character.</summary>
internal static class Events
{
    public static void Print(string name) => Console.WriteLine($"@{name}");
}
