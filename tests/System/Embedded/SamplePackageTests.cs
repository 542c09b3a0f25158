namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Builds samples as new applications that reference only the packages which their projects name.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class SamplePackageTests(PackageFolder folder) : IClassFixture<PackageFolder>
{
    private const string FSharp = """
        open System
        open Microsoft.AspNetCore.Builder
        open Microsoft.Extensions.DependencyInjection
        open Microsoft.Extensions.Hosting
        open Orleans
        open Orleans.Hosting
        open Orleans.Streams

        [<assembly: Orleans.ApplicationPart("grains")>]
        do ()

        [<EntryPoint>]
        let main args =
            let builder = WebApplication.CreateBuilder args
            builder.UseOrleans(fun (silo: ISiloBuilder) -> silo.UseEmbeddedDoozer().AddDoozerStreams("events") |> ignore) |> ignore
            let app = builder.Build()
            let order () = app.Services.GetRequiredService<IGrainFactory>().GetGrain<Orders.IShopGrain>("north").OrderAsync()
            app.MapPost("/orders", Func<_> order) |> ignore
            let orleans () = app.Services.GetRequiredService<IClusterClient>()
            let reviews () = orleans().GetStreamProvider("events").GetStream<Orders.Review>("reviews", "north")
            app.MapPost("/review", Func<_>(fun () -> reviews().OnNextAsync(Orders.Review(4)))) |> ignore
            app.MapPost("/stars", Func<_>(fun () -> orleans().GetGrain<Orders.IRatingGrain>("north").TotalAsync())) |> ignore
            app.Run()
            0
        """;

    private const string VisualBasic = """
        Imports Microsoft.AspNetCore.Builder
        Imports Microsoft.Extensions.DependencyInjection
        Imports Microsoft.Extensions.Hosting
        Imports Orleans
        Imports Orleans.Hosting
        Imports Orleans.Streams

        <Assembly: ApplicationPart("grains")>

        Module Program
            Sub Main(args As String())
                Dim builder = WebApplication.CreateBuilder(args)
                builder.UseOrleans(Sub(silo As ISiloBuilder) silo.UseEmbeddedDoozer().AddDoozerStreams("events"))
                Dim app = builder.Build()
                Dim order As Func(Of Task(Of Long)) =
                    Function() app.Services.GetRequiredService(Of IGrainFactory)().GetGrain(Of Orders.IShopGrain)("north").OrderAsync()
                app.MapPost("/orders", order)
                Dim client = Function() app.Services.GetRequiredService(Of IClusterClient)()
                Dim reviews = Function() client().GetStreamProvider("events").GetStream(Of Orders.Review)("reviews", "north")
                Dim review As Func(Of Task) = Function() reviews().OnNextAsync(New Orders.Review(4))
                Dim stars As Func(Of Task(Of Integer)) = Function() client().GetGrain(Of Orders.IRatingGrain)("north").TotalAsync()
                app.MapPost("/review", review)
                app.MapPost("/stars", stars)
                app.Run()
            End Sub
        End Module
        """;

    private static readonly string[] Sources =
    [
        "EmbeddedSilo/ShopGrain.cs", "EmbeddedSilo/ReviewGrain.cs", "EmbeddedSilo/OrderGrain.cs", "EmbeddedSilo/AccountGrain.cs",
        "EmbeddedSilo.Contracts/IShopGrain.cs",
    ];

    [Fact]
    public async Task DevelopmentSilo_KilledAndRestarted_KeepsItsOrders()
    {
        var samples = Path.Combine(Programs.Root, "client/Samples");
        var items = Sources.Select(file => $"""<Compile Include="{samples}/{file}" />""")
            .Append(folder.ReferenceTo("Orleans.Doozer.Embedded")).Append(folder.ReferenceTo("Orleans.Doozer.Streaming"));
        var code = await File.ReadAllTextAsync($"{samples}/EmbeddedSilo/Program.cs");
        folder.WriteProject("orders", items, code, "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("orders");
        var silo = new DevelopmentSilo(program);

        Assert.Equal("1", await StartOrderAndKillAsync(silo, "/orders/north"));
        Assert.Equal("2", await StartOrderAndKillAsync(silo, "/orders/north"));
    }

    [Theory]
    [InlineData("fs")]
    [InlineData("vb")]
    public async Task Silo_InAnotherLanguage_KeepsItsOrdersAndDeliversEvents(string language)
    {
        // The grains' project does not reference the store, so Orleans cannot find the store through it.
        var sources = Sources.Select(file => $"""<Compile Include="{Programs.Root}/client/Samples/{file}" />""");
        string[] packages =
            ["Orleans.Doozer.Client", "Microsoft.Orleans.Sdk", "Microsoft.Orleans.Reminders", "Microsoft.Orleans.Streaming"];
        folder.WriteProject("grains", sources.Concat(packages.Select(folder.ReferenceTo)));
        string[] items =
        [
            folder.ReferenceTo("Orleans.Doozer.Embedded"),
            folder.ReferenceTo("Orleans.Doozer.Streaming"),
            """<ProjectReference Include="../grains/grains.csproj" />""",
            language == "fs" ? """<Compile Include="Program.fs" />""" : "",
        ];
        folder.WriteProject(language, items, language == "fs" ? FSharp : VisualBasic, "Microsoft.NET.Sdk.Web", language);
        var silo = new DevelopmentSilo(await folder.BuildAsync(language));

        Assert.Equal("1", await StartOrderAndKillAsync(silo, "/orders"));
        using var process = await silo.StartAsync();
        Assert.Equal("2", await silo.PostAsync("/orders"));
        await silo.PostAsync("/review");
        await Wait.UntilAsync(async () => await silo.PostAsync("/stars") == "4", "the grain has received the event");
    }

    [Fact]
    public async Task DefaultDirectory_InsideAWebProject_IsNeitherCommittedNorPublished()
    {
        const string Code = """
            var builder = WebApplication.CreateBuilder(args);
            builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
            builder.Build().Run();
            """;
        folder.WriteProject("plain", [folder.ReferenceTo("Orleans.Doozer.Embedded")], Code, "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("plain");
        var output = Path.GetDirectoryName(program)!;
        var project = Path.GetFullPath("../../..", output);
        (await new DevelopmentSilo(program).StartAsync()).Dispose();
        Directory.Move(Path.Combine(output, "doozer-data"), Path.Combine(project, "doozer-data"));

        await Programs.RunAsync("git", ["init", project]);
        var untracked = await Programs.RunAsync("git", ["-C", project, "status", "--porcelain"]);
        var items = await Programs.RunAsync("dotnet", ["msbuild", project, "-getItem:None,Content,Compile"]);

        Assert.All([untracked.Output, items.Output], listed => Assert.Contains("Program.cs", listed, StringComparison.Ordinal));
        Assert.All([untracked.Output, items.Output], listed => Assert.DoesNotContain("doozer-data", listed, StringComparison.Ordinal));
    }

    [Fact]
    public async Task MigrationSample_SwitchedWhileRedisIsOff_Serves()
    {
        var sample = Path.Combine(Programs.Root, "client/Samples/Migration");
        string[] items =
        [
            $"""<Compile Include="{sample}/CartGrain.cs" />""",
            folder.ReferenceTo("Orleans.Doozer.Migration"),
            folder.ReferenceTo("Microsoft.Orleans.Server"),
            folder.ReferenceTo("Microsoft.Orleans.Clustering.Redis"),
            folder.ReferenceTo("Microsoft.Orleans.Reminders.Redis"),
        ];
        folder.WriteProject("carts", items, await File.ReadAllTextAsync($"{sample}/Program.cs"), "Microsoft.NET.Sdk.Web");
        var program = await folder.BuildAsync("carts");
        var silo = new DevelopmentSilo(
            program, "--UseDoozer=true", "--StartWithoutCopy=true", $"--ConnectionStrings:redis=127.0.0.1:{TestPorts.Take()}");

        Assert.Empty(await StartOrderAndKillAsync(silo, "/carts/ann/tea"));
    }

    private static async Task<string> StartOrderAndKillAsync(DevelopmentSilo silo, string path)
    {
        using var process = await silo.StartAsync();
        return await silo.PostAsync(path);
    }
}
