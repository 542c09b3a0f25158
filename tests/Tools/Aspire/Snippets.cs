using Aspire.Hosting;

namespace Orleans.Doozer.AspireTests;

/// <summary>Code samples of the manual, kept here so that they compile.</summary>
internal static class Snippets
{
    public static void Run(string[] args)
    {
        var builder = DistributedApplication.CreateBuilder(args);
        AddCluster(builder);
        builder.Build().Run();
    }

    public static void AddCluster(IDistributedApplicationBuilder builder)
    {
        var coordination = builder.AddDoozer("coordination").WithReplicas(3);
        builder.AddDotnetProject("shop", "../Shop").WithReference(coordination).WaitFor(coordination);

        var orleans = builder.AddOrleans("shop")
            .WithClustering(coordination).WithReminders(coordination).WithGrainStorage("PubSubStore", coordination);
        builder.AddDotnetProject("silo", "../Shop").WithReference(orleans).WaitFor(coordination);
    }
}
